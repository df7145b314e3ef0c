using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Kafka;
using Skep.Simulation;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Clients;

namespace Skep.Streams.Tests.Cluster;

/// <summary>A client's connection to the real request handlers of one broker at a time. It reconnects after a failure.</summary>
/// <param name="choose">Picks the broker for the next connection.</param>
internal sealed class SimulatedClient(SimulatedCluster cluster, SimulatedProcess process, Func<int> choose)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(40);
    private Network.End<byte[]>? _end;

    /// <summary>The share of requests that the client gives up on and repeats elsewhere, while the original still arrives.</summary>
    public double LateShare { get; set; }

    /// <summary>Whether such a request still arrives when it is due. If not, it is lost.</summary>
    public Predicate<IKafkaStructure> MayArriveLate { get; init; } = static _ => true;

    /// <summary>Runs the simulation until a request has its response; null if it gets none.</summary>
    public T? Ask<T>(short version, IKafkaStructure request)
        where T : class, IKafkaMessage<T>
    {
        Task<T?> response = null!;
        process.Run(() => response = SendAsync<T>(version, request));
        cluster.Until("the client gets a response", () => response.IsCompleted);
        return response.GetAwaiter().GetResult();
    }

    /// <summary>Sends a request until its error is not retriable.</summary>
    public async Task<T> RetryAsync<T>(short version, IKafkaStructure request, Func<T, short> errorOf)
        where T : class, IKafkaMessage<T>
    {
        while (true)
        {
            if (cluster.Random.NextDouble() < LateShare)
            {
                cluster.Scheduler.After(cluster.Scheduler.Between(0, 600), null, Abandon<T>(version, request));
            }

            T? response = await SendAsync<T>(version, request);
            switch (response is null ? KafkaError.RequestTimedOut : errorOf(response))
            {
                case KafkaError.CoordinatorLoadInProgress or KafkaError.ConcurrentTransactions or KafkaError.UnstableOffsetCommit:
                    break;
                case KafkaError.RequestTimedOut or KafkaError.NotCoordinator or KafkaError.CoordinatorNotAvailable or KafkaError.NotLeader
                    or KafkaError.LeaderNotAvailable or KafkaError.NotEnoughReplicas or KafkaError.UnknownTopicOrPartition
                    or KafkaError.OffsetNotAvailable or KafkaError.StorageError:
                    _end?.Close();
                    _end = null;
                    break;
                default:
                    return response!;
            }

            await Task.Delay(Backoff, process.Time);
        }
    }

    /// <summary>Leaves the connection with a request stuck in the network. The result delivers it.</summary>
    public Action Abandon<T>(short version, IKafkaStructure request)
        where T : IKafkaMessage<T>
    {
        (Network.End<byte[]>? end, byte[] frame) = (_end ?? Connect(), Frame(T.Api, version, request));
        _end = null;
        return () =>
        {
            try
            {
                if (MayArriveLate(request))
                {
                    end?.Send(frame);
                }

                end?.Close();
            }
            catch (IOException)
            {
                // The broker has died meanwhile.
            }
        };
    }

    /// <returns>null if there is no response.</returns>
    public async Task<T?> SendAsync<T>(short version, IKafkaStructure request)
        where T : class, IKafkaMessage<T>
    {
        if ((_end ??= Connect()) is not { } end)
        {
            return null;
        }

        try
        {
            using ITimer timeout = process.Time.CreateTimer(_ => end.Close(), null, Timeout, TimeSpan.Zero);
            end.Send(Frame(T.Api, version, request));
            byte[] frame = await end.ReceiveAsync(default) ?? throw new IOException("the broker has closed the connection");
            var reader = new KafkaReader(frame.AsMemory((2 * sizeof(int)) + (T.Api.IsFlexible(version) ? 1 : 0)));
            return T.Read(ref reader, version);
        }
        catch (IOException)
        {
            end.Close();
            _end = null;
            return null;
        }
    }

    private static byte[] Frame(KafkaApi api, short version, IKafkaStructure request)
    {
        var writer = new KafkaWriter();
        int frame = writer.BeginFrame();
        writer.Int16(api.Key);
        writer.Int16(version);
        writer.Int32(1);
        writer.Text("client", isFlexible: false);
        if (api.IsFlexible(version))
        {
            writer.UnsignedVarint(0);
        }

        request.Write(writer, version);
        writer.EndFrame(frame);
        return writer.Written.ToArray();
    }

    private static async Task ServeAsync(LocalBroker broker, Network.End<byte[]> end)
    {
        var peer = new ClientPeer("127.0.0.1", new IPEndPoint(IPAddress.Loopback, 9092), IsPrivate: true, Certificate: "");
        using var stream = new SimulatedStream(end);
        using var frames = new FrameReader(stream, ClientConnection.MaxFrameBytes);
        using var authenticator =
            new Authenticator(() => broker.Metadata.Access, broker.WaitUntilServingAsync, broker.Time, NullLogger.Instance);
        var login = new LoginCalls(authenticator, peer, isNeeded: false, NullLogger.Instance);
        try
        {
            await new ClientConnection(stream, peer, new RequestRouter(broker), login).RunAsync(frames, default);
        }
        catch (Exception e) when (e is IOException or SimulatedCrashException)
        {
            // The client has gone.
        }
        catch (Exception e)
        {
            broker.Faults.Unexpected("a client's connection", e);
        }
    }

    private Network.End<byte[]>? Connect()
    {
        if (cluster.Brokers.ElementAtOrDefault(choose() - 1) is not { Broker: { } broker, Process: var server })
        {
            return null;
        }

        (Network.End<byte[]> here, Network.End<byte[]> there) = cluster.Network.Connect<byte[]>(process, server);
        cluster.Scheduler.After(TimeSpan.Zero, server, () => _ = ServeAsync(broker, there));
        return here;
    }
}
