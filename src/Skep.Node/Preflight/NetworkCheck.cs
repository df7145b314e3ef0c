using Skep.Node.DataPaths;

namespace Skep.Node.Preflight;

/// <summary>Checks that the node can have a data path. Without one it runs, with fewer capabilities.</summary>
internal static class NetworkCheck
{
    public const string Name = "network";

    public static CheckResult Decide(DataPathState state) => state switch
    {
        { Path: { } path } => new(Name, CheckLevel.Ok, $"overlay networks use {state.Endpoint}/udp ({path.Uplink}), with MTU {path.Mtu}"),
        { IsIntended: true } => new(Name, CheckLevel.Ok, $"no overlay networks: {state.Why}"),
        _ => new(
            Name,
            CheckLevel.Warning,
            $"this node cannot run tasks on overlay networks, and its published ports reach only its own tasks: {state.Why}"),
    };

    /// <summary>Encryption is optional, so this is no warning. A node that needs it and lacks it reports a problem of its own.</summary>
    public static CheckResult WithEncryption(CheckResult result, string? whyUnavailable) =>
        whyUnavailable is null ? result : result with { Text = $"{result.Text}. They cannot be encrypted: {whyUnavailable}" };
}
