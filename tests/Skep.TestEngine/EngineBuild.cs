using System.Text.Json;

namespace Skep.TestEngine;

/// <summary>A version of Docker Engine with one of its image stores, or of Podman.</summary>
public sealed class EngineBuild
{
    // eng/install.sh downloads it.
    private static readonly string Download = Path.Combine(ProgramCache.Directory, "docker");

    private readonly bool _hasContainerdStore;

    private EngineBuild(string directory, bool hasContainerdStore = false) =>
        (Directory, _hasContainerdStore) = (directory, hasContainerdStore);

    /// <summary>Docker 28 or later, with the classic image store.</summary>
    public static EngineBuild Current { get; } = new(Path.Combine(Download, "daemon"));

    /// <summary>Docker 28 or later, with the image store that is Docker 29's default.</summary>
    public static EngineBuild CurrentWithContainerdStore { get; } = new(Current.Directory, hasContainerdStore: true);

    /// <summary>The distribution's engine: 20.10 on Debian 12.</summary>
    public static EngineBuild Oldest { get; } = new("/usr/sbin");

    /// <summary>Why one of the engines is missing; null if none is.</summary>
    public static string? WhyNot => Array.Find([Current, Oldest], static build => !File.Exists(build.Program)) is { } missing
        ? $"there is no {missing.Program}: ./test --install installs it"
        : null;

    /// <summary>The directory of the daemon, which must come first on its PATH.</summary>
    internal string Directory { get; }

    internal string Program => Path.Combine(Directory, IsPodman ? "podman" : "dockerd");

    internal bool IsPodman { get; private init; }

    /// <summary>The content of its daemon.json.</summary>
    internal string Configuration => $$"""{ "features": { "containerd-snapshotter": {{(_hasContainerdStore ? "true" : "false")}} } }""";

    /// <param name="program">The path of a dockerd or a podman. Podman runs only on a <see cref="LanMachine"/>.</param>
    public static EngineBuild Of(string program) =>
        new(Path.GetDirectoryName(program)!) { IsPodman = Path.GetFileName(program) == "podman" };

    /// <summary>Writes a configuration of the current <c>docker</c> command, which builds with BuildKit.</summary>
    /// <returns>The environment variables that select both, as NAME=VALUE.</returns>
    public static async Task<string[]> ConfigureClientAsync(string directory)
    {
        string client = Path.Combine(Download, "client");
        System.IO.Directory.CreateDirectory(directory);
        await File.WriteAllTextAsync(
            Path.Combine(directory, "config.json"), JsonSerializer.Serialize(new { cliPluginsExtraDirs = new[] { client } }));
        return [$"DOCKER_CONFIG={directory}", $"PATH={client}:{Environment.GetEnvironmentVariable("PATH")}"];
    }
}
