using System.Globalization;
using System.Security.Cryptography;
using Skep.Display;
using Skep.Linux;

namespace Skep.Agent.Displays;

/// <summary>The display of a task. Its X clients use their own cookie, never the user's.</summary>
public abstract class TaskDisplay : IDisposable
{
    /// <summary>Where the display's directory is mounted in the task. X clients look nowhere else.</summary>
    public const string Target = "/tmp/.X11-unix";

    internal const string CookieFile = "cookie";
    private const int CookieBytes = 16;

    private const UnixFileMode WorldReadable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead
        | UnixFileMode.OtherRead;
    private const UnixFileMode WorldReadableDirectory = WorldReadable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute
        | UnixFileMode.OtherExecute;

    private protected TaskDisplay(string directory, int number)
    {
        Directory = directory;
        Environment = [$"DISPLAY=:{number.ToString(CultureInfo.InvariantCulture)}", $"XAUTHORITY={Target}/{CookieFile}"];
    }

    /// <summary>The directory that the task sees at <see cref="Target"/>.</summary>
    public string Directory { get; }

    /// <summary>The environment variables that point X clients to the display.</summary>
    public IReadOnlyList<string> Environment { get; }

    /// <summary>Waits for the peer of a viewer's next connection.</summary>
    /// <param name="isFar">Whether the viewer has high latency.</param>
    /// <exception cref="OperationCanceledException">Cancelled when the viewer disconnects.</exception>
    /// <exception cref="DisplayException">No connection is possible; the message gives the reason.</exception>
    internal abstract Task<DisplayClient> NextAsync(bool isFar, CancellationToken ct);

    /// <summary>Returns when X clients can connect; call it before the task starts.</summary>
    /// <exception cref="IOException">The display does not start; the message says why.</exception>
    public virtual Task ReadyAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Closes the display when its task ends.</summary>
    internal abstract void End();

    /// <summary>Releases the display because the agent is stopping.</summary>
    public abstract void Dispose();

    /// <summary>Creates the directory, or finds it after a restart of the node.</summary>
    /// <returns>The task's cookie from its authority file.</returns>
    private protected static byte[] MakeDirectory(string directory)
    {
        WholeFile.MakeOwnerOnlyDirectory(Path.GetDirectoryName(directory)!);
        System.IO.Directory.CreateDirectory(directory);
        File.SetUnixFileMode(directory, WorldReadableDirectory);
        string file = Path.Combine(directory, CookieFile);
        byte[] cookie = File.Exists(file)
            ? AuthorityFile.CookieFor(File.ReadAllBytes(file), "", 0) ?? []
            : RandomNumberGenerator.GetBytes(CookieBytes);
        File.WriteAllBytes(file, AuthorityFile.ForAnyDisplay(cookie));
        File.SetUnixFileMode(file, WorldReadable);
        return cookie;
    }
}
