using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Skep.Bench.Shared;

namespace Skep.Bench.Raft;

/// <summary>Sends one request at a time to any member that accepts it.</summary>
internal sealed class SmallClient(string directory, int[] ports) : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);

    private readonly X509Certificate2 _own = Certificates.Read(directory, 0);
    private SslStream? _stream;

    /// <summary>The member that accepted the last request.</summary>
    public int At { get; private set; }

    /// <summary>Writes a name or queries it, trying each member until one responds.</summary>
    /// <returns>Whether the write was accepted or the name exists; false on timeout.</returns>
    public async Task<bool> TryAsync(ulong name, bool question, CancellationToken ct)
    {
        byte[] command = new byte[Pipe.CommandSizeBytes];
        SeenWrites.Write(command, name, question);
        while (!ct.IsCancellationRequested)
        {
            try
            {
                if (await OnceAsync(command, ct))
                {
                    return true;
                }
            }
            catch (Exception e) when (e is SocketException or IOException
                or OperationCanceledException or System.Security.Authentication.AuthenticationException)
            {
                // Down or unresponsive: try the next member.
            }

            await NextAsync();
        }

        return false;
    }

    public async ValueTask DisposeAsync()
    {
        if (_stream is not null)
        {
            await _stream.DisposeAsync();
        }

        _own.Dispose();
    }

    private async Task<bool> OnceAsync(byte[] command, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        _stream ??= await Certificates.ClientAsync(
            new NetworkStream(await Loopback.ConnectAsync(ports[At], timeout.Token), ownsSocket: true), directory, _own, timeout.Token);
        await _stream.WriteAsync(command, timeout.Token);
        byte[] answer = new byte[5];
        await _stream.ReadExactlyAsync(answer, timeout.Token);
        return answer[4] == 1 && BinaryPrimitives.ReadInt32LittleEndian(answer) == 0;
    }

    private async Task NextAsync()
    {
        if (_stream is not null)
        {
            await _stream.DisposeAsync();
            _stream = null;
        }

        // Handshakes consume CPU that the members need for the election.
        At = (At + 1) % ports.Length;
        await Task.Delay(Pause);
    }
}
