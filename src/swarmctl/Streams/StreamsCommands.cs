using System.CommandLine;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary>
/// <c>swarmctl streams …</c>: commands for Skep's or Kafka's brokers. Broker discovery, ACLs, mirrors and backups use a manager's
/// control socket.
/// </summary>
internal static class StreamsCommands
{
    public static Command All() => CommandFactory.Group(
        "streams", "Manage Kafka topics, consumer groups and ACLs; produce and consume records",
        AclCommands.Access(),
        AclCommands.Allow(),
        RecordBackupCommands.Backup(),
        BrokersCommand.Make(),
        TopicCommands.Config(),
        ConsumeCommand.Make(),
        TopicCommands.Create(),
        DefaultsCommand.Make(),
        TopicCommands.Delete(),
        DescribeCommand.Make(),
        TopicSketchCommands.Distinct(),
        ElectCommand.Make(),
        TopicSketchCommands.Frequency(),
        GroupCommands.List(),
        GroupCommands.Lag(),
        TopicCommands.List(),
        MirrorCommands.All(),
        ReassignCommand.Make(),
        ProduceCommand.Make(),
        QuotaCommand.Make(),
        GroupCommands.Reset(),
        RecordBackupCommands.Restore(),
        AclCommands.Revoke(),
        AclCommands.List(),
        TopicSketchCommands.Top(),
        TransactionCommands.All(),
        WhyCommand.Make());
}
