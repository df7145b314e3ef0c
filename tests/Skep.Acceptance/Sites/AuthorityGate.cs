using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Skep.TestEngine;

namespace Skep.Acceptance.Sites;

/// <summary>Relays HTTP/1.1 to an authority, and can lose a response or refuse all clients.</summary>
internal sealed class AuthorityGate : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly LanMachine _machine;
    private readonly X509Certificate2 _certificate;
    private readonly IPEndPoint _authority;
    private readonly Socket _listener;
    private readonly Task _accepting;
    private Trap? _trap;
    private volatile bool _isDown;

    /// <param name="certificate">Of the gate and of the authority.</param>
    public AuthorityGate(LanMachine machine, X509Certificate2 certificate, IPEndPoint authority)
    {
        (_machine, _certificate, _authority) = (machine, certificate, authority);
        _listener = machine.Network.Listen(Address);
        _accepting = AcceptAsync();
    }

    public IPEndPoint Address => new(_machine.Address, 14_443);

    /// <summary>Whether each connection is closed at its next request.</summary>
    public bool IsDown { get => _isDown; set => _isDown = value; }

    /// <summary>Withholds the next successful response to a request with this path. Completes when the authority has sent it.</summary>
    public Task LoseResponseAsync(string path)
    {
        var trap = new Trap(path, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Volatile.Write(ref _trap, trap);
        return trap.Lost.Task;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> relays = [];
        try
        {
            while (true)
            {
                relays.Add(RelayAsync(await _listener.AcceptAsync(_stop.Token)));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(relays);
        }
    }

    private async Task RelayAsync(Socket accepted)
    {
        try
        {
            await using var client = new SslStream(new NetworkStream(accepted, ownsSocket: true));
            await client.AuthenticateAsServerAsync(new() { ServerCertificate = _certificate }, _stop.Token);
            await using var server = new SslStream(
                new NetworkStream(await _machine.Network.ConnectAsync(_authority, SocketType.Stream, _stop.Token), ownsSocket: true));
            await server.AuthenticateAsClientAsync(
                new() { RemoteCertificateValidationCallback = (_, presented, _, _) => _certificate.Equals(presented) }, _stop.Token);
            string request = "";
            bool isLost = false;
            await await Task.WhenAny(
                CopyAsync(client, server, text =>
                {
                    request = text.StartsWith("POST ", StringComparison.Ordinal) ? text : request;
                    return IsDown ? throw new IOException("the authority is down") : true;
                }),
                CopyAsync(server, client, text => !(isLost = isLost || Loses(request, text))));
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            // Either side has gone, and the other one is closed.
        }
    }

    private bool Loses(string request, string response) =>
        Volatile.Read(ref _trap) is { } trap && request.StartsWith($"POST {trap.Path}", StringComparison.Ordinal)
        && response.StartsWith("HTTP/1.1 2", StringComparison.Ordinal) && trap.Lost.TrySetResult();

    private async Task CopyAsync(Stream from, Stream to, Func<string, bool> passes)
    {
        byte[] buffer = new byte[16 * 1024];
        while (await from.ReadAsync(buffer, _stop.Token) is > 0 and int count)
        {
            if (passes(Encoding.ASCII.GetString(buffer, 0, count)))
            {
                await to.WriteAsync(buffer.AsMemory(0, count), _stop.Token);
            }
        }
    }

    private sealed record Trap(string Path, TaskCompletionSource Lost);
}
