using System.CommandLine;
using Skep.CommandLine;
using Swarmctl.Coordination;
using Swarmctl.Services;
using Swarmctl.Streams;

namespace Swarmctl;

/// <summary>Adds groups and examples to the command tree. Only help needs them, so running a command does not pay for them.</summary>
internal static class HelpDetails
{
    public static RootCommand AddTo(RootCommand root)
    {
        foreach (Command command in Find(root, "service").Subcommands.Where(c => c.Name is "create" or "update"))
        {
            foreach (IGrouping<string, Option> group in command.Options.ToLookup(ServiceOptions.TitleOf).Where(g => g.Key != ""))
            {
                command.FlagGroup(group.Key, group);
            }
        }
        Option[] connection = [.. StreamsRun.Connection.Concat(ServerFlags.All).Cast<Option>()];
        foreach (Command command in root.Subcommands.SelectMany(c => c.Subcommands))
        {
            command.FlagGroup("Connection Flags", [.. command.Options.Intersect(connection)]);
        }
        foreach ((string path, string[] lines) in HelpExamples.ByCommand)
        {
            Find(root, path).Examples(lines);
        }
        return root
            .CommandGroup("Applications", "stack", "service", "task", "volume", "network", "route", "secret", "config", "image", "registry")
            .CommandGroup("Troubleshooting", "incident", "events", "top", "exec", "port-forward", "console")
            .CommandGroup("Cluster", "cluster", "node", "alert", "share", "user", "token", "audit", "context")
            .CommandGroup("Built-in Services", "streams", "pipeline", "coordination", "framework", "dataplane", "gui", "sketch");
    }

    private static Command Find(Command root, string path) =>
        path.Split(' ', StringSplitOptions.RemoveEmptyEntries).Aggregate(root, (at, name) => at.Subcommands.Single(c => c.Name == name));
}
