using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;

namespace Skep.Coordination.Client.Session;

/// <summary>
/// Looks for a server with a quorum while the client uses one without it. It queries the servers in turn with the four-letter word
/// <c>isro</c>.
/// </summary>
internal static class WritableSearch
{
    private static readonly TimeSpan Min = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Max = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns when it has found a server that accepts writes.</summary>
    public static async Task<ServerAddress> FindAsync(
        IReadOnlyList<ServerAddress> servers, CoordinationClientOptions options, CancellationToken ct)
    {
        for (TimeSpan wait = Min; ; wait = wait * 2 < Max ? wait * 2 : Max)
        {
            await Task.Delay(wait, options.TimeProvider, ct).ConfigureAwait(false);
            foreach (ServerAddress server in servers)
            {
                if (await IsWritableAsync(server, options, ct).ConfigureAwait(false))
                {
                    return server;
                }
            }
        }
    }

    private static async Task<bool> IsWritableAsync(ServerAddress server, CoordinationClientOptions options, CancellationToken ct)
    {
        using var late = new CancellationTokenSource(ResponseTimeout, options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, ct);
        try
        {
            Stream stream = await Handshake.DialAsync(server, options, either.Token).ConfigureAwait(false);
            await using ConfiguredAsyncDisposable closing = stream.ConfigureAwait(false);
            await stream.WriteAsync("isro"u8.ToArray(), either.Token).ConfigureAwait(false);
            byte[] response = new byte[2];
            await stream.ReadExactlyAsync(response, either.Token).ConfigureAwait(false);
            return Encoding.ASCII.GetString(response) == "rw";
        }
        catch (Exception e) when (!ct.IsCancellationRequested
            && e is IOException or SocketException or OperationCanceledException or System.Security.Authentication.AuthenticationException)
        {
            return false;
        }
    }
}
