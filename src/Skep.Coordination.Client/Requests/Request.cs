using Skep.Jute;

namespace Skep.Coordination.Client.Requests;

/// <summary>
/// A request, from its call to its end. It is always in exactly one place: in the queue, or among the sent requests of a connection.
/// </summary>
internal abstract class Request(OpCode op, string path, RequestFrame frame)
{
    public const int PingXid = -2;
    public const int AuthXid = -4;
    public const int SetWatchesXid = -8;

    public OpCode Op => op;
    public string Path => path;
    public RequestFrame Frame => frame;

    /// <summary>The reserved number of a special request (ping, auth, setWatches); 0 to use the next number.</summary>
    public int FixedXid { get; init; }

    /// <summary>The number with which it was sent.</summary>
    public int Xid { get; set; }

    /// <summary>The session that the request belongs to; 0 for any.</summary>
    public long SessionId { get; set; }

    /// <summary>
    /// Whether the next session may send it if the current one expires, because it does not depend on anything held by the session.
    /// </summary>
    public bool IsForAnySession { get; init; }

    /// <summary>On how many connections it has been sent.</summary>
    public int TimesSent { get; set; }

    /// <summary>Whether it may be sent again without harm.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Whether the caller has canceled it.</summary>
    public abstract bool IsAbandoned { get; }

    /// <summary>Completes the request with the server's response. The reader calls this in the order of responses and events.</summary>
    public abstract void Complete(ErrorCode error, ReadOnlyMemory<byte> body);

    /// <summary>Completes the request without a response.</summary>
    public abstract void Fail(Exception reason);
}

/// <summary>A request whose response is read as a <typeparamref name="T"/>.</summary>
internal sealed class Request<T>(
    OpCode op, string path, RequestFrame frame, Func<ErrorCode, ReadOnlyMemory<byte>, T> read) : Request(op, path, frame)
{
    private readonly TaskCompletionSource<T> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<T> Task => _done.Task;

    public override bool IsAbandoned => _done.Task.IsCompleted;

    public void Cancel(CancellationToken token) => _done.TrySetCanceled(token);

    public override void Complete(ErrorCode error, ReadOnlyMemory<byte> body)
    {
        T result;
        try
        {
            result = read(error, body);
        }
        catch (CoordinationException e)
        {
            _done.TrySetException(e);
            return;
        }
        catch (JuteFormatException e)
        {
            // If a response cannot be read, the stream is out of step, so the connection ends, too.
            _done.TrySetException(
                new CoordinationException(ErrorCode.MarshallingError, Path, $"{Op} {Path}: cannot parse the response: {e.Message}", e));
            throw;
        }
        _done.TrySetResult(result);
    }

    public override void Fail(Exception reason) => _done.TrySetException(reason);
}
