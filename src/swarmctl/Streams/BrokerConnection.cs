using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Skep.Kafka;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary>A connection to a broker. It has one request under way at a time.</summary>
internal sealed class BrokerConnection : IDisposable
{
    private const int MaxResponseBytes = 256 * 1024 * 1024;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly Stream _stream;
    private readonly KafkaWriter _writer = new();
    private int _last;

    private BrokerConnection(Stream stream) => _stream = stream;

    /// <summary>How long a request waits for its response.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(40);

    /// <exception cref="IOException">The broker cannot be reached.</exception>
    /// <exception cref="UserException">The broker refuses the login.</exception>
    public static async Task<BrokerConnection> ConnectAsync(
        string host, int port, SshMachine? via, SslClientAuthenticationOptions? tls, SaslLogin? login, CancellationToken ct)
    {
        TimeSpan deadline = via is null ? ConnectTimeout : SshConnection.LoginTimeout;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(deadline);
        Stream? stream = null;
        try
        {
            stream = await ServerConnection.OpenAsync(via, host, port, timeout.Token);
            if (tls is not null)
            {
                var secure = new SslStream(stream);
                stream = secure;
                await secure.AuthenticateAsClientAsync(WithName(tls, host), timeout.Token);
            }
            var connection = new BrokerConnection(stream);
            if (login is not null)
            {
                await login.RunAsync(connection, isPrivate: tls is not null, timeout.Token);
            }
            else if (via is not null)
            {
                // Only a response shows that ssh has reached the broker.
                await connection.AskAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0, timeout.Token);
            }
            stream = null;
            return connection;
        }
        catch (Exception e) when (e is SocketException or AuthenticationException
            || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            throw new IOException(e is OperationCanceledException ? $"no answer within {deadline.TotalSeconds:0} seconds" : e.Message, e);
        }
        finally
        {
            stream?.Dispose();
        }
    }

    /// <summary>Sends a request, and returns the answer.</summary>
    /// <exception cref="IOException">The connection broke.</exception>
    public async Task<TResponse> AskAsync<TResponse>(IKafkaStructure request, short version, CancellationToken ct)
        where TResponse : IKafkaMessage<TResponse>
    {
        KafkaApi api = TResponse.Api;
        _writer.Clear();
        int frame = _writer.BeginFrame();
        _writer.Int16(api.Key);
        _writer.Int16(version);
        _writer.Int32(++_last);
        _writer.Text("swarmctl", isFlexible: false);
        if (api.IsFlexible(version))
        {
            _writer.UnsignedVarint(0);
        }
        request.Write(_writer, version);
        _writer.EndFrame(frame);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(Timeout);
        try
        {
            await _stream.WriteAsync(_writer.Written, timeout.Token);
            return Read<TResponse>(await ReadFrameAsync(timeout.Token), api, version);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new IOException($"the broker did not answer {api.Name} within {Timeout.TotalSeconds:0} seconds");
        }
    }

    public void Dispose() => _stream.Dispose();

    private static SslClientAuthenticationOptions WithName(SslClientAuthenticationOptions tls, string host)
    {
        tls.TargetHost ??= host;
        return tls;
    }

    private async Task<byte[]> ReadFrameAsync(CancellationToken ct)
    {
        byte[] length = new byte[sizeof(int)];
        if (await _stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false, ct) < length.Length)
        {
            throw new IOException(
                "the broker has closed the connection; its log says why. It may be waiting for the managers, or want a login: see --user");
        }
        int bytes = BinaryPrimitives.ReadInt32BigEndian(length);
        if (bytes is < sizeof(int) or > MaxResponseBytes)
        {
            throw new IOException($"the answer has {bytes} bytes: this is no broker of Kafka's protocol");
        }
        byte[] frame = new byte[bytes];
        await _stream.ReadExactlyAsync(frame, ct);
        return frame;
    }

    private static TResponse Read<TResponse>(byte[] frame, KafkaApi api, short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        var reader = new KafkaReader(frame);
        reader.Int32();
        if (api.IsFlexible(version))
        {
            reader.TagCount();
        }
        return TResponse.Read(ref reader, version);
    }
}
