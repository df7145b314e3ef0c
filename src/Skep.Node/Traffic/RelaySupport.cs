using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Linux;
using Skep.Node.Relay;
using Skep.V1;

namespace Skep.Node.Traffic;

/// <summary>What the relay needs from the daemon: a credential, the managers' addresses, and which task has an address.</summary>
/// <param name="managers">Returns the managers' current addresses.</param>
internal sealed class RelaySupport(
    NodeIdentitySource identity, BuiltInClients clients, Func<IReadOnlyList<string>> managers, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private NodeIdentity? _issuer;
    private RelaySettings _settings = new();
    private RelayClients? _clients;
    private CancellationToken _stopping;
    private volatile bool _isPrepared;

    /// <summary>Opens streams with the node's own certificate.</summary>
    public BuiltInServers Servers { get; } = new(RelayDialer.As(identity), managers, new Random(), time);

    /// <summary>Keeps the table up to date, once the node has a task with <c>skep.uses</c>.</summary>
    public async Task RunAsync(TrafficProcess process, CancellationToken ct)
    {
        _stopping = ct;
        using var timer = new PeriodicTimer(Period, time);
        while (await timer.WaitForNextTickAsync(ct))
        {
            if (process.NeedsRelay())
            {
                UpdateSettings(process);
                await UpdateClientsAsync(process, ct);
            }
        }
    }

    /// <summary>Gives the table the current credential and managers.</summary>
    public void UpdateSettings(TrafficProcess process) => process.Change(table =>
    {
        NodeIdentity current = identity.Current;
        var settings = new RelaySettings
        {
            RootCa = ByteString.CopyFrom(current.Root.BundlePem),
            Credential = current == _issuer ? _settings.Credential : Issue(current),
            Managers = { managers().Order(StringComparer.Ordinal) },
        };
        if (!settings.Equals(_settings))
        {
            table.SetRelay(settings);
        }
        (_issuer, _settings, _isPrepared) = (current, settings, true);
    });

    /// <summary>Responds to a request of the traffic process.</summary>
    public async Task<Envelope> ServeAsync(Envelope request, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(BuiltInRelay.SetupTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            return request.Message switch
            {
                { Dial: { } dial } when Destination.Of((int)dial.Port) is { } to => await DialAsync(to, dial.TaskId, either.Token, ct),
                { ClientAddress: var text } when IPAddress.TryParse(text, out IPAddress? address) =>
                    new(new TrafficMessage { Client = await FindAsync(address, either.Token) }),
                _ => throw new IOException("the daemon does not know this request"),
            };
        }
        catch (Exception e) when (e is TaskTemporaryException or OperationCanceledException)
        {
            throw new IOException(e.Message, e);
        }
    }

    private static async Task CopyAsync(Socket process, Stream server, CancellationToken ct)
    {
        await using (server)
        {
            await using var client = new NetworkStream(process, ownsSocket: true);

            // Either side ends the connection by closing it.
            await TwoWayCopy.RunAsync(client, server, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The agent has no tasks before it has resumed them, and while it stops. The process then uses its own list.
    private async Task<RelayClient?> FindAsync(IPAddress address, CancellationToken ct)
    {
        bool hadTasks = _isPrepared;
        RelayClient? client = await clients.FindAsync(address, ct);
        return client is not null || (hadTasks && !_stopping.IsCancellationRequested)
            ? client
            : throw new IOException("swarmd is starting or stopping");
    }

    // The process gets only the client's bytes, never a stream on which it could speak for the node.
    private async Task<Envelope> DialAsync(Destination to, string taskId, CancellationToken dialing, CancellationToken copying)
    {
        Stream server = await Servers.ConnectAsync(to, taskId, dialing);
        (Socket own, Socket other) = UnixSocket.Pair();
        using (other)
        {
            _ = CopyAsync(own, server, copying);
            return new(new TrafficMessage()) { Files = { [TrafficFiles.Connection] = Descriptors.Duplicate(other.SafeHandle) } };
        }
    }

    private ByteString Issue(NodeIdentity current)
    {
        try
        {
            return ByteString.CopyFrom(RelayCredential.Issue(current).ToBytes());
        }
        catch (CertificateException e)
        {
            TrafficLog.RelayNotPrepared(logger, e.Message);
            return ByteString.Empty;
        }
    }

    private async Task UpdateClientsAsync(TrafficProcess process, CancellationToken ct)
    {
        try
        {
            RelayClients running = await clients.ListAsync(ct);
            ct.ThrowIfCancellationRequested();
            if (!running.Equals(_clients))
            {
                process.Change(table => table.SetRelayClients(running));
                _clients = running;
            }
        }
        catch (TaskTemporaryException)
        {
            // The last list stays. The agent reports an engine that does not respond.
        }
    }
}
