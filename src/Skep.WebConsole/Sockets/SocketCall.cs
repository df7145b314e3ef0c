using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Calls;

namespace Skep.WebConsole.Sockets;

/// <summary>One call on a WebSocket. Both sides of a stream acknowledge messages, so a slow one holds up no other call.</summary>
internal sealed class SocketCall(ClientMessage opening, JsonSocket socket, UserGateway gateway, Credentials credentials, TimeProvider time)
    : IDisposable
{
    /// <summary>How many messages of each side may be unacknowledged.</summary>
    public const int Window = 16;

    private const int LargestInputBytes = 256 * 1024;

    private readonly Channel<IMessage> _input = Channel.CreateBounded<IMessage>(Window);
    private readonly SemaphoreSlim _credit = new(Window);
    private readonly CancellationTokenSource _cancelled = new();

    /// <summary>Ends after the call's last frame.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    public bool IsCancelled => _cancelled.IsCancellationRequested;

    private ApiMethod Method => CallCatalogue.Get(opening.Watch ?? opening.Call!);

    public void Start() => Completion = Task.Run(RunAsync);

    public void Cancel() => _cancelled.Cancel();

    /// <summary>Takes a further frame of this call.</summary>
    /// <exception cref="RpcException">The client breaks the protocol.</exception>
    public void Take(ClientMessage frame)
    {
        if (Math.Min(frame.Ack, Window - _credit.CurrentCount) is > 0 and var credit)
        {
            _credit.Release(credit);
        }
        if (frame.Send?.GetRawText() is { } json && (json.Length > LargestInputBytes || !_input.Writer.TryWrite(Method.ParseRequest(json))))
        {
            throw Refusal.TooMuch($"a stream allows at most {Window} unacknowledged messages of {LargestInputBytes} bytes each");
        }
        if (frame.Cancel)
        {
            Cancel();
        }
    }

    public void Dispose()
    {
        _credit.Dispose();
        _cancelled.Dispose();
    }

    private async Task RunAsync()
    {
        Status? error = null;
        try
        {
            await ServeAsync(_cancelled.Token);
        }
        catch (OperationCanceledException) when (IsCancelled)
        {
            // The client has ended it.
        }
        catch (Exception e)
        {
            error = e is RpcException refusal ? refusal.Status : new Status(StatusCode.Internal, e.Message);
        }
        await socket.SendAsync(opening.Id, json =>
        {
            json.WriteBoolean("end", true);
            if (error is { } status)
            {
                json.WriteError(status);
            }
        }).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeAsync(CancellationToken ct)
    {
        using IDisposable place = await gateway.EnterAsync(credentials, ct);
        ApiMethod method = Method;
        IMessage request = method.ParseRequest(opening.Request?.GetRawText() ?? "");
        if (opening.Watch is not null)
        {
            await new SocketWatch(opening.Id, socket, gateway, credentials, time).RunAsync(method, request, ct);
        }
        else if (method.Descriptor.IsServerStreaming)
        {
            IAsyncEnumerable<IMessage> further = method.Descriptor.IsClientStreaming ? InputAsync(ct) : AsyncEnumerable.Empty<IMessage>();
            await gateway.StreamAsync(method, request, further, DeliverAsync, credentials, ct);
        }
        else
        {
            throw Refusal.Invalid($"{method.Name} is a unary method: watch it, or POST to /api/v1/{method.Name}");
        }
    }

    private async IAsyncEnumerable<IMessage> InputAsync([EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (IMessage message in _input.Reader.ReadAllAsync(ct))
        {
            yield return message;
            await socket.SendAsync(opening.Id, static json => json.WriteNumber("ack", 1));
        }
    }

    private async Task DeliverAsync(IMessage message, CancellationToken ct)
    {
        await _credit.WaitAsync(ct);
        await socket.SendAsync(opening.Id, json => json.WriteMessage("message", message));
    }
}
