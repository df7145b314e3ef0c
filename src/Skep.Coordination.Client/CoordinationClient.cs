using Skep.Coordination.Client.Requests;
using Skep.Coordination.Client.Session;
using Skep.Coordination.Client.Watches;
using Skep.Jute;

namespace Skep.Coordination.Client;

/// <summary>
/// A session with servers that speak ZooKeeper's protocol. Many threads may use it at the same time: it sends requests in the order of the
/// calls, without waiting for earlier responses. The session survives a lost connection. If the session expires, this client ends and you
/// create a new one, unless <see cref="CoordinationClientOptions.RenewSession"/> is set.
/// </summary>
/// <remarks>
/// Every operation throws <see cref="CoordinationException"/> if the server refuses it, <see cref="ConnectionLossException"/> if the
/// connection is lost before the response to a write, <see cref="SessionExpiredException"/> if the session has expired, and <see
/// cref="ObjectDisposedException"/> after <see cref="CloseAsync"/>. Without a connection, operations wait for one.
/// </remarks>
public sealed partial class CoordinationClient : ICoordinationClient
{
    private readonly ClientSession _session;
    private readonly WatchBook _watches;
    private readonly Chroot _chroot;

    private CoordinationClient(CoordinationClientOptions options)
    {
        if (Chroot.FaultOf(options.Chroot) is string fault)
        {
            throw new ArgumentException(fault, nameof(options));
        }
        _chroot = new Chroot(options.Chroot);
        _watches = new WatchBook(_chroot);
        _session = new ClientSession(options, _watches);
        TimeProvider = options.TimeProvider;
    }

    /// <summary>The id of the session. Its ephemeral znodes have it as their owner.</summary>
    public long SessionId => _session.Proof.Id;

    /// <summary>The session timeout that the server has granted, in ms.</summary>
    public int SessionTimeoutMs => _session.Proof.TimeoutMs;

    /// <summary>The zxid of the newest change that this client has seen.</summary>
    public long LastZxid => _session.Proof.LastZxid;

    /// <summary>The current state of the connection.</summary>
    public ConnectionState State => _session.States.Current;

    /// <summary>
    /// The current state and every later one, for any number of readers. The sequence ends after <c>Closed</c>, and after <c>Expired</c> if
    /// no new session begins.
    /// </summary>
    public IAsyncEnumerable<ConnectionState> StateChanges => _session.States.Changes();

    internal TimeProvider TimeProvider { get; }

    /// <summary>Completes when a new session replaces the current one, whose ephemeral znodes are gone then.</summary>
    internal Task SessionRenewed => _session.Renewed;

    /// <summary>Connects, and returns when the session has begun.</summary>
    /// <exception cref="ConnectionLossException">
    /// No server accepted the session in time; the message says why the last one did not.
    /// </exception>
    /// <exception cref="CoordinationException">A server refused the credentials.</exception>
    public static async Task<CoordinationClient> ConnectAsync(CoordinationClientOptions options, CancellationToken ct = default)
    {
        var client = new CoordinationClient(options);
        try
        {
            await client._session.ConnectAsync(ct).ConfigureAwait(false);
            return client;
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Returns a client immediately; it connects in the background, for as long as that takes. Operations wait until it is connected. For
    /// code that cannot wait, such as a dependency injection container.
    /// </summary>
    public static CoordinationClient Start(CoordinationClientOptions options)
    {
        var client = new CoordinationClient(options);
        client._session.Start();
        return client;
    }

    /// <summary>Connects to the servers of a connect string: <c>a:2181,b:2181/chroot</c>.</summary>
    /// <inheritdoc cref="ConnectAsync(CoordinationClientOptions, CancellationToken)"/>
    public static Task<CoordinationClient> ConnectAsync(string connectString, CancellationToken ct = default) =>
        ConnectAsync(CoordinationClientOptions.Parse(connectString), ct);

    /// <summary>Authenticates with additional credentials, on the current connection and on every later one.</summary>
    public Task AddAuthAsync(AuthInfo auth, CancellationToken ct = default) => _session.AddAuthAsync(auth, ct);

    /// <summary>
    /// Ends the session. Its ephemeral znodes are deleted immediately if a server can be reached, and otherwise when the session expires.
    /// </summary>
    public Task CloseAsync(CancellationToken ct = default) => _session.CloseAsync(ct);

    /// <summary>Does the same as <see cref="CloseAsync"/>.</summary>
    public ValueTask DisposeAsync() => _session.DisposeAsync();

    private Task<TResult> ReadAsync<TBody, TResult>(OpCode op, string path, TBody body, JuteRead<TResult> read, CancellationToken ct)
        where TBody : IJuteRecord<TBody> =>
        SendAsync(new Request<TResult>(op, path, RequestFrame.Make(op, body), Checked(op, path, read)) { IsRepeatable = true }, ct);

    private Task<TResult> WriteAsync<TBody, TResult>(
        OpCode op, string path, TBody body, int dataBytes, JuteRead<TResult> read, CancellationToken ct, bool isForAnySession = false)
        where TBody : IJuteRecord<TBody> =>
        SendAsync(
            new Request<TResult>(op, path, RequestFrame.Make(op, body, 128 + path.Length + dataBytes), Checked(op, path, read))
            {
                IsForAnySession = isForAnySession,
            }, ct);

    private static Func<ErrorCode, ReadOnlyMemory<byte>, T> Checked<T>(OpCode op, string path, JuteRead<T> read) => (error, body) =>
    {
        if (error != ErrorCode.Ok)
        {
            throw ErrorSentences.Exception(error, op, path);
        }
        var reader = new JuteReader(body);
        return read(ref reader);
    };

    private delegate T JuteRead<T>(ref JuteReader reader);
}
