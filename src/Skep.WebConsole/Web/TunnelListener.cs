using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Skep.V1;

namespace Skep.WebConsole.Web;

/// <summary>Hands the connections that <c>swarmctl console</c> carries to the web server, as a listening socket would.</summary>
internal sealed class TunnelListener : IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private const int Backlog = 64;
    private const int PieceBytes = 32 * 1024;

    private readonly Channel<ConnectionContext> _accepted = Channel.CreateBounded<ConnectionContext>(Backlog);

    public EndPoint EndPoint { get; } = new DnsEndPoint("tunnel", 0);

    /// <summary>Carries one connection until either side closes it.</summary>
    public async Task CarryAsync(IAsyncStreamReader<TunnelBytes> from, IAsyncStreamWriter<TunnelBytes> to, CancellationToken ct)
    {
        if (!await from.MoveNext(ct))
        {
            return;
        }
        var connection = new Connection();
        connection.Features.Set(new TunnelClient($"swarmctl {from.Current.Run:x16}"));
        await _accepted.Writer.WriteAsync(connection, ct);
        Task[] ways = [ReceiveAsync(connection.ConnectionClosed), SendAsync(connection.ConnectionClosed)];
        await Task.WhenAny(ways);
        connection.Abort();
        await Task.WhenAll(ways).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task ReceiveAsync(CancellationToken closed)
        {
            await using Stream requests = connection.Requests.Writer.AsStream();
            await foreach (TunnelBytes piece in from.ReadAllAsync(closed))
            {
                await requests.WriteAsync(piece.Data.Memory, closed);
            }
        }

        async Task SendAsync(CancellationToken closed)
        {
            await using Stream answers = connection.Answers.Reader.AsStream();
            byte[] piece = new byte[PieceBytes];
            while (await answers.ReadAsync(piece, closed) is > 0 and var count)
            {
                await to.WriteAsync(new TunnelBytes { Data = ByteString.CopyFrom(piece, 0, count) }, closed);
            }
        }
    }

    public bool CanBind(EndPoint endpoint) => endpoint == EndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken) => new(this);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken) =>
        await _accepted.Reader.WaitToReadAsync(cancellationToken)
            ? await _accepted.Reader.ReadAsync(cancellationToken)
            : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    private sealed class Connection : DefaultConnectionContext, IDuplexPipe
    {
        // It has no timer, and the web server may abort a connection after it has disposed of it.
        private readonly CancellationTokenSource _closed = new();

        public Connection() => (Transport, ConnectionClosed) = (this, _closed.Token);

        public Pipe Requests { get; } = new();

        public Pipe Answers { get; } = new();

        public PipeReader Input => Requests.Reader;

        public PipeWriter Output => Answers.Writer;

        public override void Abort(ConnectionAbortedException abortReason) => _ = _closed.CancelAsync();

        public override async ValueTask DisposeAsync()
        {
            await Input.CompleteAsync();
            await Output.CompleteAsync();
            await base.DisposeAsync();
        }
    }
}

/// <summary>Marks a tunnelled connection. Its sessions end with that run of swarmctl, whose port anybody may take afterwards.</summary>
/// <param name="Address">Stands for the client's address.</param>
internal sealed record TunnelClient(string Address);
