using System.Globalization;
using System.Security.Cryptography;
using Skep.Display;
using Skep.Linux;

namespace Skep.Agent.Displays;

/// <summary>The display of a task. Its programs know a cookie of their own, never the user's.</summary>
public abstract class TaskDisplay : IDisposable
{
    /// <summary>Where the task finds the display's folder. X programs look nowhere else.</summary>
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

    /// <summary>The folder that the task sees at <see cref="Target"/>.</summary>
    public string Directory { get; }

    /// <summary>The variables by which X programs find the display.</summary>
    public IReadOnlyList<string> Environment { get; }

    /// <summary>What the next connection of a viewer is connected to; waits for it.</summary>
    /// <param name="isFar">Whether the viewer waits long for each answer.</param>
    /// <exception cref="OperationCanceledException">The viewer has gone.</exception>
    /// <exception cref="DisplayException">There will be none; the message says why.</exception>
    internal abstract Task<DisplayClient> NextAsync(bool isFar, CancellationToken ct);

    /// <summary>Returns when programs can connect; call it before the task starts.</summary>
    /// <exception cref="IOException">The display does not start; the message says why.</exception>
    public virtual Task ReadyAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Ends the display with its task.</summary>
    internal abstract void End();

    /// <summary>Lets go of the display because the agent ends.</summary>
    public abstract void Dispose();

    /// <summary>Makes the folder, or finds it after a restart of the node.</summary>
    /// <returns>The cookie that its file has for the task.</returns>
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
