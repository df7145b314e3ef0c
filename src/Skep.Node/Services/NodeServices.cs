using System.CommandLine;
using Skep.Node.Services.Coordination;
using Skep.Node.Services.Offers;
using Skep.Node.Services.Streams;
using Skep.Node.Services.WebConsole;

namespace Skep.Node.Services;

/// <summary>The services that a node can offer. A new service gets its line in each of the three lists.</summary>
public static class NodeServices
{
    /// <summary>The flags of all services, in the order in which the help text has them.</summary>
    public static IReadOnlyList<Option> Flags => [.. ConsoleFlags.All, .. CoordinationFlags.All, .. OffersFlags.All, .. StreamsFlags.All];

    /// <summary>Reads a command line that has no other flags than those of services.</summary>
    public static ParseResult Parse(params string[] arguments)
    {
        var command = new RootCommand();
        foreach (Option flag in Flags)
        {
            command.Options.Add(flag);
        }
        return command.Parse(arguments);
    }

    /// <summary>Checks the flags, and the files that they name, before anything is made.</summary>
    /// <exception cref="NodeStartException">A flag is wrong, or does not go with another.</exception>
    internal static void Check(ParseResult flags)
    {
        ConsoleFlags.Check(flags);
        _ = CoordinationFlags.Read(flags);
        OffersFlags.Check(flags);
        StreamsFlags.Check(flags);
    }

    /// <summary>Makes the services of a node that becomes a manager.</summary>
    /// <exception cref="NodeStartException">A flag is wrong.</exception>
    internal static IReadOnlyList<IManagerService> Create(ServiceContext node)
    {
        var streams = new StreamsOnManager(node);
        var console = new ConsoleOnManager(node, streams.Users);

        // Services end in this order, and offers use coordination and the console's passwords until they do.
        return [new OffersOnManager(node, console.BasicLogins), new CoordinationOnNode(node), streams, console];
    }
}
