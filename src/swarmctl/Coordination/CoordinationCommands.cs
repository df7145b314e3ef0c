using System.CommandLine;
using Swarmctl.Connection;

namespace Swarmctl.Coordination;

/// <summary>
/// <c>swarmctl coordination …</c>: commands for a coordination service, Skep's or ZooKeeper's. They do not use a manager's control socket.
/// </summary>
internal static class CoordinationCommands
{
    public static Command All() => CommandFactory.Group(
        "coordination", "Manage znodes in Skep's coordination service or in ZooKeeper",
        WriteCommands.Create(),
        ExportCommand.Make(),
        ReadCommands.Get(),
        ImportCommand.Make(),
        ReadCommands.List(),
        WriteCommands.Remove(),
        SessionsCommand.Make(),
        WriteCommands.Set(),
        ReadCommands.Stat(),
        WatchCommand.Make());
}
