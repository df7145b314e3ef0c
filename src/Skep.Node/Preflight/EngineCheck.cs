namespace Skep.Node.Preflight;

/// <summary>Checks that a container engine responds. Without one the node runs processes only.</summary>
internal static class EngineCheck
{
    public const string Name = "engine";

    private const string Consequence = "This node can run processes, but not containers";

    /// <param name="isInstalled">Whether the machine has an engine at all.</param>
    /// <param name="user">The user who runs the check.</param>
    public static CheckResult Decide(string socket, EngineResponse response, bool isInstalled, string user) => response switch
    {
        EngineResponse.Rootless => WithoutNetworks($"the engine at {socket} is rootless", "Use the system's engine"),
        EngineResponse.OldPodman => WithoutNetworks($"the engine at {socket} is Podman 3 or earlier", "Install Podman 4.3 or later"),
        EngineResponse.Engine or EngineResponse.Podman => new(Name, CheckLevel.Ok, $"a container engine is running at {socket}"),
        EngineResponse.NotAllowed => new(
            Name,
            CheckLevel.Warning,
            $"user {user} cannot access {socket}. {Consequence}. To allow it: sudo usermod -aG docker {user}, and log in again"),
        EngineResponse.AnotherProgram => new(
            Name,
            CheckLevel.Warning,
            $"{socket} is not a container engine's socket. {Consequence}. Specify the right one: --engine-addr unix://PATH"),
        _ => new(
            Name,
            CheckLevel.Warning,
            $"no container engine is running at {socket}. {Consequence}. "
            + (isInstalled ? "To start it: sudo systemctl start docker" : "To run containers, install Docker Engine or Podman")),
    };

    /// <summary>For a machine that has only Podman, which has no daemon unless its socket is enabled.</summary>
    public static CheckResult AdvisePodman(string socket) => new(
        Name,
        CheckLevel.Warning,
        $"no container engine is running at {socket}. {Consequence}. To use Podman: sudo systemctl enable --now podman.socket, and "
        + "pass --engine-addr unix:///run/podman/podman.sock");

    private static CheckResult WithoutNetworks(string cause, string fix)
    {
        string text = $"{cause}, so its containers cannot use overlay networks, and stacks do not run on this node. {fix}";
        return new(Name, CheckLevel.Warning, text) { WhyNoNetworks = text };
    }
}

/// <summary>The result of probing the engine's socket.</summary>
internal enum EngineResponse
{
    Nothing,
    Engine,
    NotAllowed,
    AnotherProgram,

    /// <summary>Its bridges are in a network namespace of its user.</summary>
    Rootless,
    Podman,
    OldPodman,
}
