using System.CommandLine;
using Skep.Node.Services.Coordination;
using Skep.Node.Services.Offers;
using Skep.Node.Services.Router;
using Skep.Node.Services.Streams;
using Skep.Node.Services.WebConsole;

namespace Skep.Node.Services;

/// <summary>The registry of built-in services: the only place outside a service's own files that names it.</summary>
public static class NodeServices
{
    private static readonly ServiceDefinition[] All =
        [ConsoleFlags.Service, CoordinationFlags.Service, StreamsFlags.Service, OffersFlags.Service, RouterFlags.Service];

    /// <summary>The flags of each service, in the order of the help text.</summary>
    public static IEnumerable<(string Title, IReadOnlyList<Option> Flags)> FlagGroups => All.Select(static s => (s.Title, s.Flags));

    /// <summary>Parses a command line that has only flags of services.</summary>
    public static ParseResult Parse(params string[] arguments)
    {
        var command = new RootCommand();
        foreach (Option flag in All.SelectMany(static s => s.Flags))
        {
            command.Options.Add(flag);
        }
        return command.Parse(arguments);
    }

    /// <exception cref="NodeStartException">A flag is invalid, or conflicts with another.</exception>
    internal static void Check(ParseResult flags) => Array.ForEach(All, s => s.Check(flags));

    internal static IEnumerable<ServicePort> Ports(ParseResult flags) => All.SelectMany(s => s.Ports(flags));

    internal static IEnumerable<KeyValuePair<string, string>> Labels(NodeOptions node) => All.SelectMany(s => s.Labels(node));

    internal static IEnumerable<string> TaskEnvironment(ParseResult flags) => All.SelectMany(s => s.TaskEnvironment(flags));

    /// <summary>Creates the enabled services that run on every node, one at a time.</summary>
    /// <remarks>The router comes first, because the traffic process waits for it, and a broker may take long to open its logs.</remarks>
    internal static IEnumerable<INodeService> CreateOnNode(NodeContext node) =>
        All.OrderBy(static s => s != RouterFlags.Service).Select(s => s.CreateOnNode(node)).OfType<INodeService>();

    /// <summary>Creates the services of a node that becomes a manager.</summary>
    /// <exception cref="NodeStartException">A flag is invalid.</exception>
    internal static IReadOnlyList<IManagerService> CreateOnManager(ServiceContext node)
    {
        var streams = new StreamsOnManager(node);
        var access = new AccessOnManager(node, streams.Credentials);
        var console = new ConsoleOnManager(node, access.Gateway);
        var coordination = new CoordinationOnManager(node);

        // Services stop in this order, and offers use coordination and users' passwords until they do.
        return [new OffersOnManager(node, access.BasicLogins, coordination), coordination, streams, console, access];
    }
}
