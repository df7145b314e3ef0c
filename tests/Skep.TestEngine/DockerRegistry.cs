using System.Diagnostics;

namespace Skep.TestEngine;

/// <summary>Debian's docker-registry on the loopback of a test's network namespace. It requires a login.</summary>
public sealed class DockerRegistry : IAsyncDisposable
{
    /// <summary>Its host and port, as in image names.</summary>
    public const string Domain = "127.0.0.1:5000";

    /// <summary>Its only user.</summary>
    public const string User = "ann";

    /// <summary>That user's password.</summary>
    public const string Password = "secret";

    private const string Program = "/usr/bin/docker-registry";
    private const string PasswordHash = "$2y$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-registry-").FullName;
    private Process? _process;

    private DockerRegistry()
    {
    }

    /// <summary>Why no registry can be started here; null if one can.</summary>
    public static string? WhyNot => File.Exists(Program) ? null : $"there is no {Program} (Debian: docker-registry)";

    /// <summary>The number of requests that engines have sent for manifests, with which each pull begins.</summary>
    public int Pulls => File.ReadLines(Path.Combine(_directory, "log"))
        .Count(static line => line.Contains("/manifests/", StringComparison.Ordinal) && line.Contains("docker/", StringComparison.Ordinal));

    /// <summary>Starts a registry and waits until it responds.</summary>
    public static async Task<DockerRegistry> StartAsync(NetworkNamespace net)
    {
        var registry = new DockerRegistry();
        string directory = registry._directory;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(directory, "users"), $"{User}:{PasswordHash}\n");
            await File.WriteAllTextAsync(
                Path.Combine(directory, "config.yml"),
                $$"""
                version: 0.1
                storage: { filesystem: { rootdirectory: {{directory}}/data } }
                http: { addr: "{{Domain}}" }
                auth: { htpasswd: { realm: test, path: {{directory}}/users } }
                """);
            string[] inside = [.. net.Wrapper.Skip(1)];
            registry._process = Process.Start(
                net.Wrapper[0], [.. inside, "/bin/sh", "-c", $"exec {Program} serve \"$0/config.yml\" >\"$0/log\" 2>&1", directory]);
            await Tool.UntilAsync(net.Wrapper[0], [.. inside, "curl", "--silent", "--noproxy", "*", $"http://{Domain}/v2/"]);
            return registry;
        }
        catch
        {
            await registry.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Tool.EndAsync(_process);
        Directory.Delete(_directory, recursive: true);
    }
}
