using System.Buffers.Binary;
using System.Diagnostics;
using Skep.TestEngine;

namespace Skep.TestCluster;

/// <summary>A user's screen, and what a user sees and does on it.</summary>
internal sealed class UserScreen : IAsyncDisposable
{
    private readonly XServer _server;

    private UserScreen(XServer server) => _server = server;

    /// <summary>The variables of a program on the user's machine.</summary>
    public IReadOnlyDictionary<string, string> Variables => _server.Variables;

    public static async Task<UserScreen> StartAsync()
    {
        Assert.SkipWhen(XServer.WhyNot is not null, XServer.WhyNot ?? "");
        return new UserScreen(await XServer.StartAsync());
    }

    /// <summary>Runs a program of the user's own on the screen.</summary>
    public Task<Said> RunAsync(string program, params string[] arguments) => Shell.RunAsync(program, arguments, null, Variables);

    /// <summary>Starts a program of the user's own on the screen.</summary>
    public Process Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach ((string name, string value) in Variables)
        {
            start.Environment[name] = value;
        }
        return Process.Start(start)!;
    }

    /// <summary>Waits for a window whose title contains a text, and returns its id.</summary>
    public async Task<string> WindowAsync(string title)
    {
        string window = "";
        await Wait.Until($"a window '{title}' is there", async () => (window = await FindAsync(title)).Length > 0);
        return window;
    }

    /// <summary>Whether there is such a window.</summary>
    public async Task<bool> HasWindowAsync(string title) => (await FindAsync(title)).Length > 0;

    /// <summary>The pixels of the whole screen, three bytes each, whatever the format in which xwd has them.</summary>
    public async Task<byte[]> PictureAsync()
    {
        string file = Path.Combine(_server.Directory, "picture.xwd");
        (await RunAsync("xwd", "-root", "-silent", "-out", file)).Ok.ToString();
        byte[] dump = await File.ReadAllBytesAsync(file);
        int Field(int number) => BinaryPrimitives.ReadInt32BigEndian(dump.AsSpan(4 * number));
        const int ColorBytes = 12;
        (int width, int height, int pixelBytes, int lineBytes) = (Field(4), Field(5), Field(11) / 8, Field(12));
        int start = Field(0) + (Field(19) * ColorBytes);
        byte[] picture = new byte[3 * width * height];
        for (int i = 0; i < width * height; i++)
        {
            dump.AsSpan(start + (i / width * lineBytes) + (i % width * pixelBytes), 3).CopyTo(picture.AsSpan(3 * i));
        }
        return picture;
    }

    // A search fails if a window closes meanwhile.
    private async Task<string> FindAsync(string title) =>
        (await RunAsync("xdotool", "search", "--onlyvisible", "--name", title)).Output.Split('\n')[0];

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
