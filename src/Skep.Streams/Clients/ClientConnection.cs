using System.Diagnostics.CodeAnalysis;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Sending;

namespace Skep.Streams.Clients;

/// <summary>
/// A client's connection. Requests are pipelined: the next one starts while earlier ones wait, and responses are sent in request order.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and requests in flight read its token after the end.")]
internal sealed class ClientConnection : FrameSender
{
    /// <summary>The maximum request size, as in Kafka.</summary>
    public const int MaxFrameBytes = 100 * 1024 * 1024;

    private const int MaxWaiting = 1024;
    private const int MaxWrittenBytes = 1024 * 1024;

    private readonly Stream _stream;
    private readonly RequestRouter _router;
    private readonly LoginCalls _login;
    private readonly Queue<PendingResponse> _responses = [];
    private readonly CancellationTokenSource _ended = new();
    private TaskCompletionSource? _capacity;
    private long _throttledUntil;
    private Task _pause = Task.CompletedTask;
    private volatile bool _isClosed;
    private int _idleChecks;
    private ITimer? _silence;
    private ITimer? _closing;

    /// <param name="router">Handles the requests.</param>
    /// <param name="login">Handles SASL requests.</param>
    public ClientConnection(Stream stream, ClientPeer peer, RequestRouter router, LoginCalls login)
        : base(stream) => (_stream, Peer, _router, _login) = (stream, peer, router, login);

    public ClientPeer Peer { get; }

    /// <summary>Who makes the requests.</summary>
    public Caller Caller => new(_login.User, Peer.Host);

    /// <summary>The client.id of the last request.</summary>
    public string ClientId { get; private set; } = "";

    /// <summary>
    /// The coordinator's log index at the last response about transactions. By it, <see cref="Transactions.TransactionRules"/> recognizes
    /// late requests.
    /// </summary>
    public long SeenIndex { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Whether the client has sent its software's name in ApiVersions.</summary>
    public bool NamesItsSoftware { get; set; }

    /// <summary>Canceled when the client has gone, so that what it has asked for is not sent on any more.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Only the handler of Produce uses it, for one request at a time.</summary>
    public RefusedBatches Refused { get; } = new();

    /// <summary>Delays the next request until a task with its own timeout completes. The current frame stays valid that long.</summary>
    public void PauseUntil(Task task) => _pause = task;

    /// <summary>Takes no request for a while, because the client has exceeded a quota.</summary>
    /// <returns>The pause for the response, in milliseconds.</returns>
    public int Throttle(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
        {
            Volatile.Write(ref _throttledUntil, (_router.Now + pause).Ticks);
        }

        return (int)pause.TotalMilliseconds;
    }

    /// <summary>Serves the client until it goes away.</summary>
    /// <exception cref="KafkaFormatException">The client violates the protocol.</exception>
    public async Task RunAsync(FrameReader frames, CancellationToken ct)
    {
        try
        {
            await ServeAsync(frames, ct);
        }
        finally
        {
            _ended.Cancel();
        }
    }

    /// <summary>Closes the connection once the responses that are complete have had time to leave.</summary>
    public void CloseAfter(TimeSpan delay, TimeProvider time) =>
        _closing ??= time.CreateTimer(static me => ((ClientConnection)me!).Close(), this, delay, Timeout.InfiniteTimeSpan);

    /// <summary>Closes the connection, for errors that the protocol cannot report.</summary>
    public void Close()
    {
        _isClosed = true;
        _stream.Dispose();
        lock (_responses)
        {
            _capacity?.TrySetResult();
        }
    }

    /// <summary>Closes the connection unless another request arrives in time.</summary>
    public void ExpectRequestWithin(TimeSpan timeout, TimeProvider time)
    {
        ITimer timer = time.CreateTimer(static me => ((ClientConnection)me!).CloseIfIdle(), this, timeout, Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _silence, timer)?.Dispose();
    }

    /// <summary>To be called periodically. A client that waits for a response is not idle, and one that does not read it is.</summary>
    /// <returns>How many calls in a row have found the connection idle.</returns>
    public int CheckIdle()
    {
        lock (_responses)
        {
            return _responses.TryPeek(out PendingResponse? first) && !first.IsDone ? 0 : Interlocked.Increment(ref _idleChecks);
        }
    }

    /// <summary>Called when a response is complete.</summary>
    public void OnResponse() => Outgoing.Add(this);

    protected override void Fill(KafkaWriter writer)
    {
        while (writer.Length < MaxWrittenBytes)
        {
            PendingResponse response;
            lock (_responses)
            {
                if (!_responses.TryPeek(out PendingResponse? first) || !first.IsDone)
                {
                    break;
                }

                response = _responses.Dequeue();
                _idleChecks = 0;
                _capacity?.TrySetResult();
            }

            response.Write(writer);
            _router.Responded(response);
        }
    }

    protected override void OnBroken() => Close();

    private async Task ServeAsync(FrameReader frames, CancellationToken ct)
    {
        while (!_isClosed && await frames.NextAsync(ct) is { } frame)
        {
            Volatile.Write(ref _idleChecks, 0);
            Interlocked.Exchange(ref _silence, null)?.Dispose();
            if (Volatile.Read(ref _throttledUntil) is > 0 and var until && TimeSpan.FromTicks(until) - _router.Now is { Ticks: > 0 } pause)
            {
                await Task.Delay(pause, _router.Time, ct);
            }

            if (!(_router.IsReady || await _router.WaitUntilReadyAsync().WaitAsync(ct)) || !Take(frame))
            {
                return;
            }

            if (_login.InProgress is { } login)
            {
                // The next request depends on the client's identity, and in the oldest versions so does its framing.
                await login.WaitAsync(ct);
            }

            await _pause;
            await WaitForCapacityAsync(ct);
        }
    }

    // Returns false if Kafka closes the connection: the API or its version is not served.
    private bool Take(Memory<byte> frame)
    {
        using var outgoing = Outgoing.Defer();
        if (_login.TakesBareMessages)
        {
            var bare = new PendingResponse(this, 0, SaslAuthenticateRequest.Api, version: 0) { IsBare = true, ReadAt = _router.Now };
            Add(bare);
            _login.Handle(bare, frame);
            return true;
        }

        var reader = new KafkaReader(frame);
        (short key, short version, int correlationId) = (reader.Int16(), reader.Int16(), reader.Int32());
        if (ServedApis.Find(key) is not { } api)
        {
            return false;
        }

        bool isKnown = version >= api.From && version <= api.To;
        if ((!isKnown && key != ApiKeys.ApiVersions) || !_login.Takes(key))
        {
            return false;
        }

        ClientId = reader.NullableText(isFlexible: false) ?? "";
        if (isKnown && api.IsFlexible(version))
        {
            for (int tags = reader.TagCount(); tags > 0; tags--)
            {
                reader.EndTag(reader.BeginTag(out _));
            }
        }

        var response = new PendingResponse(this, correlationId, api, isKnown ? version : (short)0) { ReadAt = _router.Now };
        Add(response);
        if (!_login.Handle(response, ref reader))
        {
            _router.Handle(response, ref reader, frame, isKnown);
        }

        return true;
    }

    private void CloseIfIdle()
    {
        lock (_responses)
        {
            if (_responses.Count > 0)
            {
                return;
            }
        }

        Close();
    }

    private void Add(PendingResponse response)
    {
        lock (_responses)
        {
            _responses.Enqueue(response);
        }
    }

    private async Task WaitForCapacityAsync(CancellationToken ct)
    {
        while (true)
        {
            Task capacity;
            lock (_responses)
            {
                if (_responses.Count < MaxWaiting || _isClosed)
                {
                    _capacity = null;
                    return;
                }

                _capacity = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                capacity = _capacity.Task;
            }

            await capacity.WaitAsync(ct);
        }
    }
}
