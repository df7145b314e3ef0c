using System.CommandLine;
using System.Net;

namespace Skep.Node.Services;

/// <summary>What a node knows about a service without running it.</summary>
/// <param name="Title">The heading of its flags in the help text.</param>
/// <param name="Flags">In the order of the help text.</param>
/// <param name="Check">Validates the flags and the files they name; throws <see cref="NodeStartException"/>.</param>
/// <param name="Ports">The ports that the flags enable, for the preflight checks.</param>
internal sealed record ServiceDefinition(
    string Title, IReadOnlyList<Option> Flags, Action<ParseResult> Check, Func<ParseResult, IEnumerable<ServicePort>> Ports)
{
    /// <summary>The engine labels that the service adds to the node's description.</summary>
    public Func<NodeOptions, IEnumerable<KeyValuePair<string, string>>> Labels { get; init; } = static _ => [];

    /// <summary>The environment variables, as NAME=VALUE, that the service adds to process tasks.</summary>
    public Func<ParseResult, IEnumerable<string>> TaskEnvironment { get; init; } = static _ => [];

    /// <summary>Creates the part that runs on every node; returns null if there is none, or the flags do not enable it.</summary>
    public Func<NodeContext, INodeService?> CreateOnNode { get; init; } = static _ => null;
}

/// <summary>An address that a service listens on, and the flag that sets it.</summary>
internal sealed record ServicePort(string Flag, IPEndPoint Address, bool IsForManagersOnly);
