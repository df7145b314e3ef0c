using System.ComponentModel;
using System.Diagnostics;
using Swarmctl.Connection;

namespace Swarmctl.Images;

/// <summary>Starts the user's <c>docker</c> command, which knows their engine: DOCKER_HOST, contexts, TLS and ssh.</summary>
internal sealed class DockerCommand
{
    private readonly CommandEnvironment _around;
    private readonly string _path;

    /// <param name="purpose">Completes the error "docker was not found in $PATH; it is needed to".</param>
    /// <exception cref="UserException">The command is not installed.</exception>
    public DockerCommand(CommandEnvironment around, string purpose)
    {
        _around = around;
        _path = Find(around) ?? throw new UserException($"docker was not found in $PATH; it is needed to {purpose}");
    }

    public static bool IsInstalled(CommandEnvironment around) => Find(around) is not null;

    /// <summary>Starts it without a shell, with pipes for its output.</summary>
    /// <param name="configure">Changes the redirections or the environment.</param>
    public Process Start(IEnumerable<string> arguments, Action<ProcessStartInfo>? configure = null)
    {
        var start = new ProcessStartInfo(_path, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment.Clear();
        foreach ((string name, string value) in _around.Variables())
        {
            start.Environment[name] = value;
        }
        configure?.Invoke(start);
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new UserException($"{_path} cannot be run: {new Win32Exception(e.NativeErrorCode).Message}");
        }
    }

    /// <summary>Runs it, and returns its standard output as a stream.</summary>
    /// <param name="failure">The start of every error message.</param>
    /// <param name="timeout">How long a read may wait.</param>
    public Stream Read(string[] arguments, string failure, TimeSpan timeout, CancellationToken ct) =>
        new DockerOutput(Start(arguments), failure, timeout, _around.Time, ct);

    // By default, .NET would search the working directory first, where anybody may have put such a program.
    private static string? Find(CommandEnvironment around)
    {
        string program = OperatingSystem.IsWindows() ? "docker.exe" : "docker";
        return (around.Variable("PATH") ?? "").Split(Path.PathSeparator).Where(Path.IsPathFullyQualified)
            .Select(directory => Path.Combine(directory, program)).FirstOrDefault(File.Exists);
    }
}
