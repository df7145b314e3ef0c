using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Sending;

namespace Skep.Streams.Clients;

/// <summary>
/// A client's connection. The next request begins while earlier ones wait, so a client gets as much done as it sends; the answers leave in
/// the order of the requests.
/// </summary>
internal sealed class ClientConnection : FrameSender
{
    /// <summary>The longest request that is taken, as in Kafka.</summary>
    public const int MaxFrameBytes = 100 * 1024 * 1024;

    private const int MaxWaiting = 1024;
    private const int MaxWrittenBytes = 1024 * 1024;

    private readonly Stream _stream;
    private readonly RequestRouter _router;
    private readonly LoginCalls _login;
    private readonly Queue<Answer> _answers = [];
    private TaskCompletionSource? _room;
    private volatile bool _isClosed;
    private int _idleChecks;

    /// <param name="stream">The connection.</param>
    /// <param name="peer">Who the client is.</param>
    /// <param name="router">Handles the requests.</param>
    /// <param name="login">Handles those that log the client in.</param>
    public ClientConnection(Stream stream, ClientPeer peer, RequestRouter router, LoginCalls login)
        : base(stream) => (_stream, Peer, _router, _login) = (stream, peer, router, login);

    public ClientPeer Peer { get; }

    /// <summary>Who makes the requests.</summary>
    public Caller Caller => new(_login.User, Peer.Host);

    /// <summary>What the client calls itself.</summary>
    public string ClientId { get; private set; } = "";

    /// <summary>Serves the client until it goes away.</summary>
    /// <param name="frames">Its requests.</param>
    /// <param name="ct">Ends the connection.</param>
    /// <exception cref="KafkaFormatException">It does not speak the protocol.</exception>
    public async Task RunAsync(FrameReader frames, CancellationToken ct)
    {
        while (!_isClosed && await frames.NextAsync(ct) is { } frame)
        {
            Volatile.Write(ref _idleChecks, 0);
            if (!(_router.IsReady || await _router.WaitUntilReadyAsync().WaitAsync(ct)) || !Take(frame))
            {
                return;
            }

            if (_login.UnderWay is { } login)
            {
                // What follows depends on who the client is, and in the oldest versions also how it is to be read.
                await login.WaitAsync(ct);
            }

            await UntilRoomAsync(ct);
        }
    }

    /// <summary>Closes the connection: there is no other way to tell the client.</summary>
    public void Close()
    {
        _isClosed = true;
        _stream.Dispose();
        lock (_answers)
        {
            _room?.TrySetResult();
        }
    }

    /// <summary>To be called periodically. A client that waits for a response is not idle, and one that does not read it is.</summary>
    /// <returns>How many calls in a row have found the connection idle.</returns>
    public int CheckIdle()
    {
        lock (_answers)
        {
            return _answers.TryPeek(out Answer? first) && !first.IsDone ? 0 : Interlocked.Increment(ref _idleChecks);
        }
    }

    /// <summary>An answer is there.</summary>
    public void OnAnswer() => Outgoing.Add(this);

    protected override void Fill(KafkaWriter writer)
    {
        while (writer.Length < MaxWrittenBytes)
        {
            Answer answer;
            lock (_answers)
            {
                if (!_answers.TryPeek(out Answer? first) || !first.IsDone)
                {
                    break;
                }

                answer = _answers.Dequeue();
                _idleChecks = 0;
                _room?.TrySetResult();
            }

            answer.Write(writer);
            _router.Responded(answer);
        }
    }

    protected override void OnBroken() => Close();

    // Returns false where Kafka closes the connection: the call or its version is not served.
    private bool Take(Memory<byte> frame)
    {
        using var outgoing = Outgoing.Defer();
        if (_login.TakesBareMessages)
        {
            var bare = new Answer(this, 0, SaslAuthenticateRequest.Api, version: 0) { IsBare = true, ReadAt = _router.Now };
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

        var answer = new Answer(this, correlationId, api, isKnown ? version : (short)0) { ReadAt = _router.Now };
        Add(answer);
        if (!_login.Handle(answer, ref reader))
        {
            _router.Handle(answer, ref reader, frame, isKnown);
        }

        return true;
    }

    private void Add(Answer answer)
    {
        lock (_answers)
        {
            _answers.Enqueue(answer);
        }
    }

    private async Task UntilRoomAsync(CancellationToken ct)
    {
        while (true)
        {
            Task room;
            lock (_answers)
            {
                if (_answers.Count < MaxWaiting || _isClosed)
                {
                    _room = null;
                    return;
                }

                _room = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                room = _room.Task;
            }

            await room.WaitAsync(ct);
        }
    }
}
