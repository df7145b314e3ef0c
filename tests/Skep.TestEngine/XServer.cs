using System.Diagnostics;
using System.Globalization;

namespace Skep.TestEngine;

/// <summary>An X server in memory that stands for a user's screen. It is reached with a cookie only, as on a desktop.</summary>
public sealed class XServer : IAsyncDisposable
{
    private const string Program = "/usr/bin/Xvfb";
    private static readonly string[] Needed =
    [
        Program, "/usr/bin/xauth", "/usr/bin/xcalc", "/usr/bin/xdotool", "/usr/bin/xwd", "/usr/bin/xhost",
    ];

    private static int _last = 40;

    private readonly int _number;
    private Process? _server;

    private XServer(int number) => _number = number;

    /// <summary>Why there can be none here; null if there can.</summary>
    public static string? WhyNot => Array.Find(Needed, static f => !File.Exists(f)) is { } missing
        ? $"there is no {missing} (Debian: xvfb, xauth, x11-apps, x11-utils, x11-xserver-utils, xdotool)"
        : null;

    /// <summary>Its folder, removed with it.</summary>
    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("skep-screen-").FullName;

    /// <summary>The file with its cookie.</summary>
    public string CookieFile => Path.Combine(Directory, "Xauthority");

    /// <summary>Its socket.</summary>
    public string Socket => $"/tmp/.X11-unix/X{_number}";

    /// <summary>The variables of a program on the user's machine.</summary>
    public IReadOnlyDictionary<string, string> Variables => VariablesFor(_number);

    /// <summary>Starts one, and waits until it answers.</summary>
    public static async Task<XServer> StartAsync()
    {
        // Other servers of the machine may have a number; they keep a lock.
        int number;
        do
        {
            number = Interlocked.Increment(ref _last);
        }
        while (File.Exists($"/tmp/.X{number}-lock"));
        var server = new XServer(number);
        await server.KnowAsync(number);
        server._server = Process.Start(
            Program,
            [$":{number}", "-screen", "0", "800x600x24", "-nolisten", "tcp", "-noreset", "-auth", server.CookieFile])!;
        await Tool.UntilAsync("xdotool", ["getmouselocation"], server.Variables);
        return server;
    }

    /// <summary>The variables of a program that reaches the server at another number, such as through a relay.</summary>
    public IReadOnlyDictionary<string, string> VariablesFor(int number) => new Dictionary<string, string>
    {
        ["DISPLAY"] = $":{number.ToString(CultureInfo.InvariantCulture)}",
        ["XAUTHORITY"] = CookieFile,
    };

    /// <summary>Has programs show the server's cookie at another number, too.</summary>
    public async Task KnowAsync(int number)
    {
        string cookie = Convert.ToHexString(System.Text.Encoding.ASCII.GetBytes(Path.GetFileName(Directory).PadRight(16)[^16..]));
        await Tool.RunAsync("xauth", "-f", CookieFile, "add", $":{number}", ".", cookie);
    }

    public async ValueTask DisposeAsync()
    {
        await Tool.EndAsync(_server);
        File.Delete($"/tmp/.X{_number}-lock");
        File.Delete(Socket);
        System.IO.Directory.Delete(Directory, recursive: true);
    }
}
