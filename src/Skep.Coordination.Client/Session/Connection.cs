using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Channels;
using Skep.Coordination.Client.Requests;
using Skep.Jute;

namespace Skep.Coordination.Client.Session;

/// <summary>
/// One connection of a session. It sends queued requests without waiting for responses, and matches each response to its request. The
/// server responds in order, so the sent requests form a queue, too.
/// </summary>
internal sealed class Connection(
    Stream stream, FrameReader frames, SessionProof proof, TimeProvider time, Action<WatcherEvent, long> onEvent, Action<Request> onEnded)
{
    private const int FlushBytes = 64 * 1024;
    private readonly Queue<Request> _inFlight = new();
    private readonly Queue<Request> _auth = new();
    private long _sentAt = time.GetTimestamp();
    private long _respondedAt = time.GetTimestamp();
    private int _xid;

    /// <summary>Works until the connection is lost, which always happens in the end; the exception says why.</summary>
    public async Task RunAsync(IReadOnlyList<Request> first, Channel<Request> queue, CancellationToken ct)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] parts = [SendAsync(first, queue.Reader, over.Token), ReceiveAsync(over.Token), KeepAliveAsync(queue.Writer, over.Token)];
        Task ended = await Task.WhenAny(parts).ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        await stream.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(parts).ContinueWith(
            static _ => { },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default).ConfigureAwait(false);
        await ended.ConfigureAwait(false);
    }

    /// <summary>The requests without a response, sent or not. Call this after the connection has ended.</summary>
    public IEnumerable<Request> Unanswered() => _auth.Concat(_inFlight);

    private async Task SendAsync(IReadOnlyList<Request> first, ChannelReader<Request> queue, CancellationToken ct)
    {
        var output = PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true));
        try
        {
            foreach (Request request in first)
            {
                Write(request, output);
            }
            do
            {
                while (queue.TryRead(out Request? request))
                {
                    Write(request, output);
                    if (output.UnflushedBytes >= FlushBytes)
                    {
                        await output.FlushAsync(ct).ConfigureAwait(false);
                    }
                }
                await output.FlushAsync(ct).ConfigureAwait(false);
                Volatile.Write(ref _sentAt, time.GetTimestamp());
            }
            while (await queue.WaitToReadAsync(ct).ConfigureAwait(false));
        }
        catch (Exception e)
        {
            // Returns the buffers; with an exception, nothing more is written.
            await output.CompleteAsync(e).ConfigureAwait(false);
            throw;
        }
    }

    private void Write(Request request, PipeWriter output)
    {
        if (request.IsAbandoned)
        {
            onEnded(request);
            return;
        }
        if (request.SessionId != 0 && request.SessionId != proof.Id)
        {
            request.Fail(
                new SessionExpiredException(
                    $"{request.Op} {request.Path}: the request was not sent, because the session that made it has expired"));
            onEnded(request);
            return;
        }
        _xid = _xid == int.MaxValue ? 1 : _xid + 1;
        request.Xid = request.FixedXid == 0 ? _xid : request.FixedXid;
        request.Frame.SetXid(request.Xid);
        request.TimesSent++;
        if (request.FixedXid != Request.PingXid)
        {
            lock (_inFlight)
            {
                (request.FixedXid == Request.AuthXid ? _auth : _inFlight).Enqueue(request);
            }
        }
        output.Write(request.Frame.Bytes.Span);
    }

    private async Task ReceiveAsync(CancellationToken ct)
    {
        frames.PartCame = () => Volatile.Write(ref _respondedAt, time.GetTimestamp());
        while (true)
        {
            byte[] frame;
            try
            {
                frame = await frames.ReadAsync(ct).ConfigureAwait(false);
            }
            catch (JuteFormatException e)
            {
                RejectResponse(e);
                throw;
            }
            Take(frame);
        }
    }

    // The response would be too long again, so the request must not be repeated on every new connection.
    private void RejectResponse(JuteFormatException reason)
    {
        Request? next;
        lock (_inFlight)
        {
            _inFlight.TryDequeue(out next);
        }
        if (next is not null)
        {
            next.Fail(
                new CoordinationException(
                    ErrorCode.MarshallingError, next.Path, $"{next.Op} {next.Path}: cannot parse the response: {reason.Message}", reason));
            onEnded(next);
        }
    }

    private void Take(byte[] frame)
    {
        var reader = new JuteReader(frame);
        var header = ReplyHeader.Read(ref reader);
        if (header.Xid == -1)
        {
            onEvent(WatcherEvent.Read(ref reader), header.Zxid);
            return;
        }
        Volatile.Write(ref _respondedAt, time.GetTimestamp());
        if (header.Xid == Request.PingXid)
        {
            return;
        }
        Request request;
        lock (_inFlight)
        {
            Queue<Request> queue = header.Xid == Request.AuthXid ? _auth : _inFlight;
            if (!queue.TryPeek(out Request? next) || next.Xid != header.Xid)
            {
                throw new JuteFormatException(
                    $"the server responded to request {header.Xid} instead of {(next is null ? "none" : next.Xid)}");
            }
            request = queue.Dequeue();
        }
        proof.Saw(header.Zxid);
        // The request has left the queue, so it must be completed here, whatever the response contains.
        try
        {
            request.Complete((ErrorCode)header.Err, frame.AsMemory(frame.Length - reader.Remaining));
        }
        finally
        {
            onEnded(request);
        }
    }

    private async Task KeepAliveAsync(ChannelWriter<Request> queue, CancellationToken ct)
    {
        while (true)
        {
            (KeepAlive.Step step, TimeSpan wait) = KeepAlive.Next(
                time.GetElapsedTime(Volatile.Read(ref _sentAt)), time.GetElapsedTime(Volatile.Read(ref _respondedAt)), proof.Timeout);
            if (step == KeepAlive.Step.GiveUp)
            {
                throw new TimeoutException($"the server has not responded for two thirds of the session timeout of {proof.TimeoutMs} ms");
            }
            if (step == KeepAlive.Step.Ping)
            {
                queue.TryWrite(
                    new Request<bool>(OpCode.Ping, "", RequestFrame.Make(OpCode.Ping), static (_, _) => true)
                    {
                        FixedXid = Request.PingXid,
                    });
            }
            await Task.Delay(wait, time, ct).ConfigureAwait(false);
        }
    }
}
