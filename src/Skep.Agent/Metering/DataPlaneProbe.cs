using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Linux;
using Skep.V1;

namespace Skep.Agent.Metering;

/// <summary>Queries the statistics of this machine's data plane.</summary>
internal sealed class DataPlaneProbe(string? socket, TimeProvider time) : IDisposable
{
    private const int MaxResponseBytes = 32 * 1024 * 1024;
    private const int MaxReasonChars = 500;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private GrpcChannel? _channel;
    private DataPlaneStats? _before;
    private long _beforeAt;

    /// <summary>Returns null if the machine has no data plane.</summary>
    public async Task<DataPlaneSummary?> ReadAsync(CancellationToken ct)
    {
        if (!File.Exists(socket))
        {
            return null;
        }

        try
        {
            DataPlaneStats stats = await new DataPlane.DataPlaneClient(_channel ??= Open(socket))
                .StatsAsync(new(), deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
            DataPlaneSummary summary = DataPlaneSummaries.Of(stats, _before, time.GetElapsedTime(_beforeAt));
            (_before, _beforeAt) = (summary.Stats, time.GetTimestamp());
            return summary;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            string reason = e.Status.DebugException?.GetBaseException().Message ?? e.StatusCode.ToString();
            return new() { Error = $"the data plane at {socket} is not responding: {reason[..Math.Min(reason.Length, MaxReasonChars)]}" };
        }
    }

    public void Dispose() => _channel?.Dispose();

    private static GrpcChannel Open(string path) => GrpcChannel.ForAddress("http://dataplane", new GrpcChannelOptions
    {
        MaxReceiveMessageSize = MaxResponseBytes,
        DisposeHttpClient = true,
        HttpHandler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, ct) => new NetworkStream(await UnixSocket.ConnectAsync(path, ct), ownsSocket: true),
        },
    });
}
