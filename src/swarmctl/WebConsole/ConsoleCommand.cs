using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Gui;

namespace Swarmctl.WebConsole;

/// <summary>
/// <c>swarmctl console</c>: a manager's console on this machine's loopback, through the control connection. Other users of the machine
/// reach the port too, so it asks for a login like any console; the command prints a link that logs in once.
/// </summary>
internal static class ConsoleCommand
{
    private const int PieceBytes = 32 * 1024;

    private static readonly Option<ulong> Port = CommonFlags.Count("--port", "Port on this machine's loopback (default: any free one)");
    private static readonly Option<bool> LinkOnly = new("--link")
    {
        Description = "Only print a single-use login link for a manager that runs with --console",
    };
    private static readonly Option<bool> Open = new("--open")
    {
        Description = "Open the link in a browser; other users of this machine can see it in the process list",
    };

    public static Command Make() => CommandFactory.Make(
        "console", "Serve the web console on this machine's loopback, until interrupted", RunAsync, Port, LinkOnly, Open);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        try
        {
            await ServeAsync(s, ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("this manager or its leader has no console: upgrade all managers to Skep 0.2 or later");
        }
    }

    private static async Task ServeAsync(Session s, CancellationToken ct)
    {
        ulong port = s.Flags.GetValue(Port);
        if (port > ushort.MaxValue)
        {
            throw new UserException($"invalid port {port}: expected at most {ushort.MaxValue}");
        }
        var tunnel = new ConsoleTunnel.ConsoleTunnelClient(s.Connection.Invoker);
        string served = (await tunnel.LocateAsync(new(), cancellationToken: ct)).Url;
        if (s.Flags.GetValue(LinkOnly))
        {
            await ShowLinkAsync(
                s,
                served.Length > 0 ? served
                    : throw new UserException("no manager runs with --console: start one with that flag, or omit --link"),
                ct);
            return;
        }
        using TcpListener listener = LoopbackPort.Listen((int)port, "--port 8081");
        await ShowLinkAsync(s, $"http://{listener.LocalEndpoint}", ct);
        s.Errors.WriteLine("Open this link in a browser: it works once, and grants all permissions. Press Ctrl-C to stop.");
        ulong run = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        await LoopbackPort.ServeAsync(s, listener, browser => CarryAsync(tunnel, run, browser, ct), ct);
    }

    private static async Task ShowLinkAsync(Session s, string console, CancellationToken ct)
    {
        var logins = new Logins.LoginsClient(s.Connection.Invoker);
        MakeLinkResponse made = await logins.MakeLinkAsync(new() { Guest = DisplayViewer.UserHere }, cancellationToken: ct);
        string url = $"{console}/#link={made.Link}";
        s.Output.WriteLine(s.Json ? Output.JsonText.Of(new LocateConsoleResponse { Url = url }) : url);
        s.Output.Flush();
        if (s.Flags.GetValue(Open) && Uri.TryCreate(url, UriKind.Absolute, out Uri? link) && link.Scheme is "http" or "https")
        {
            try
            {
                Process.Start(new ProcessStartInfo(link.AbsoluteUri) { UseShellExecute = true })?.Dispose();
            }
            catch (Win32Exception)
            {
                s.Errors.WriteLine("Warning: cannot start a browser; open the link manually");
            }
        }
    }

    private static async Task CarryAsync(ConsoleTunnel.ConsoleTunnelClient tunnel, ulong run, TcpClient browser, CancellationToken ct)
    {
        NetworkStream stream = browser.GetStream();
        using AsyncDuplexStreamingCall<TunnelBytes, TunnelBytes> call = tunnel.Open(cancellationToken: ct);
        await Task.WhenAny(SendAsync(), ReceiveAsync()).Unwrap();

        async Task SendAsync()
        {
            await call.RequestStream.WriteAsync(new() { Run = run }, ct);
            byte[] piece = new byte[PieceBytes];
            while (await stream.ReadAsync(piece, ct) is > 0 and var count)
            {
                await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(piece, 0, count) }, ct);
            }
        }

        async Task ReceiveAsync()
        {
            while (await call.ResponseStream.MoveNext(ct))
            {
                await stream.WriteAsync(call.ResponseStream.Current.Data.Memory, ct);
            }
        }
    }
}
