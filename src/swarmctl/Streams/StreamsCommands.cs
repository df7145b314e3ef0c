using System.CommandLine;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary>
/// <c>swarmctl streams …</c>: commands for brokers of Kafka's protocol, Skep's or Kafka's. A manager's control socket tells where
/// the brokers are, and takes the commands about rights.
/// </summary>
internal static class StreamsCommands
{
    public static Command All() => CommandFactory.Group(
        "streams", "Show and change topics and consumer groups of Kafka's protocol, write and read their records",
        RightCommands.Access(),
        RightCommands.Allow(),
        BrokersCommand.Make(),
        TopicCommands.Config(),
        ConsumeCommand.Make(),
        TopicCommands.Create(),
        DefaultsCommand.Make(),
        TopicCommands.Delete(),
        DescribeCommand.Make(),
        AnswerCommands.Distinct(),
        ElectCommand.Make(),
        AnswerCommands.Frequency(),
        GroupCommands.List(),
        GroupCommands.Lag(),
        TopicCommands.List(),
        MoveCommand.Make(),
        ProduceCommand.Make(),
        GroupCommands.Reset(),
        RightCommands.Revoke(),
        RightCommands.List(),
        AnswerCommands.Top(),
        WhyCommand.Make());
}
