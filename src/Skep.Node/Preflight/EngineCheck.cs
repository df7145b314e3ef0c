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
        EngineResponse.Engine => new(Name, CheckLevel.Ok, $"a container engine is running at {socket}"),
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
}

/// <summary>The result of probing the engine's socket.</summary>
internal enum EngineResponse
{
    Nothing,
    Engine,
    NotAllowed,
    AnotherProgram,
}
