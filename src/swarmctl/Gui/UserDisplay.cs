using System.Net;
using System.Net.Sockets;
using Skep.Display;
using Skep.Display.Filter;
using Skep.Linux;
using Swarmctl.Connection;

namespace Swarmctl.Gui;

/// <summary>The X server of the user's screen, with its cookie, which never leaves this machine.</summary>
internal sealed class UserDisplay : IDisposable
{
    private readonly string _name;
    private readonly DisplayAddress _address;
    private readonly string _cookieFile;
    private readonly byte[]? _cookie;

    private UserDisplay(string name, DisplayAddress address, string cookieFile, byte[]? cookie) =>
        (_name, _address, _cookieFile, _cookie) = (name, address, cookieFile, cookie);

    /// <summary>The filter's knowledge; null where the user trusts the task.</summary>
    public GuardConnection? Guard { get; private set; }

    /// <summary>The task's resources on the screen.</summary>
    public OwnResources Own { get; private set; } = null!;

    /// <summary>Finds the user's X server and tries it.</summary>
    /// <param name="around">Provides the environment variables that locate it.</param>
    /// <param name="isTrusted">Whether the task's applications have full access to the display.</param>
    /// <param name="sharesClipboard">Whether they may use the clipboard.</param>
    /// <exception cref="UserException">There is none, or it refuses; the message says what to do.</exception>
    public static async Task<UserDisplay> OpenAsync(CommandEnvironment around, bool isTrusted, bool sharesClipboard, CancellationToken ct)
    {
        if (around.Variable("DISPLAY") is not { Length: > 0 } name)
        {
            throw new UserException(
                "there is no X server here: DISPLAY is not set. On Linux, run this in a terminal of your desktop; on macOS install XQuartz "
                + "and log in again; on Windows run this in WSL");
        }
        DisplayAddress address;
        try
        {
            address = DisplayAddress.Parse(name, hasUnixSockets: !OperatingSystem.IsWindows());
        }
        catch (DisplayException e)
        {
            throw new UserException(e.Message);
        }
        string cookieFile = around.Variable("XAUTHORITY") is { Length: > 0 } named
            ? named
            : Path.Combine(around.Variable("HOME") ?? "", ".Xauthority");
        byte[]? cookie = File.Exists(cookieFile)
            ? AuthorityFile.CookieFor(
                await File.ReadAllBytesAsync(cookieFile, ct), Dns.GetHostName(), address.Number)
            : null;
        var display = new UserDisplay(name, address, cookieFile, cookie);
        (NetworkStream stream, byte[] response) = await display.ConnectAsync(new ClientHello(false, "", default), ct);
        var server = ServerHello.Parse(response, isBigEndian: false);
        if (server.Refusal is { } reason)
        {
            await stream.DisposeAsync();
            throw new UserException(display.WhyRefused(reason));
        }
        display.Own = new OwnResources(server.IdMask);
        if (!isTrusted)
        {
            display.Guard = GuardConnection.Open(stream, server, display.Own, sharesClipboard);
        }
        else
        {
            await stream.DisposeAsync();
        }
        return display;
    }

    /// <summary>Opens a connection for a program, with the user's cookie in place of the program's.</summary>
    /// <returns>The connection, and the server's reply, which may be a rejection.</returns>
    /// <exception cref="UserException">The server cannot be reached.</exception>
    public async Task<(NetworkStream Stream, byte[] Reply)> ConnectAsync(ClientHello program, CancellationToken ct)
    {
        var stream = new NetworkStream(await ReachAsync(ct), ownsSocket: true);
        try
        {
            ClientHello hello = _cookie is null ? program : program with { AuthName = ClientHello.CookieName, AuthData = _cookie };
            await stream.WriteAsync(hello.ToBytes(), ct);
            byte[] header = new byte[ServerHello.HeaderBytes];
            await stream.ReadExactlyAsync(header, ct);
            byte[] response = new byte[ServerHello.LengthOf(header, program.IsBigEndian)];
            header.CopyTo(response, 0);
            await stream.ReadExactlyAsync(response.AsMemory(header.Length), ct);
            return (stream, response);
        }
        catch (IOException e)
        {
            await stream.DisposeAsync();
            throw new UserException($"the X server at {_name} closed the connection: {e.Message}");
        }
    }

    public void Dispose() => Guard?.Dispose();

    private string WhyRefused(string reason) => _cookie is null
        ? $"the X server at {_name} rejected this user: {reason}. There is no cookie for it in {_cookieFile}; run this as the user of the "
            + "desktop"
        : $"the X server at {_name} rejected the cookie in {_cookieFile}: {reason}. It may be from an earlier session; log in again";

    private async Task<Socket> ReachAsync(CancellationToken ct)
    {
        try
        {
            if (_address.Path is not null)
            {
                return await UnixSocket.ConnectAsync(_address.Path, ct);
            }
            var tcp = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await tcp.ConnectAsync(_address.Host!, _address.Port, ct);
            return tcp;
        }
        catch (SocketException e)
        {
            string reason = _address.Path is { } path ? $"{path}: {ControlConnection.WhyRefused(e, path)}" : e.Message;
            throw new UserException($"there is no X server at {_name} ({reason}); start it, or set DISPLAY to a running server");
        }
    }
}
