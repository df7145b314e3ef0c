using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Endpoints;
using Skep.Agent.Session;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Tls;
using Skep.V1;

namespace Skep.Bench.Fleet.Agents;

/// <summary>A node that runs nothing. It uses the real agent's code for TLS, sessions, timeouts, backoff and manager selection.</summary>
internal sealed class SimulatedAgent(NodeIdentitySource identity, Remotes remotes, SimulatedMachine machine)
{
    private static readonly TimeSpan UsagePeriod = TimeSpan.FromSeconds(10);

    private string _sessionId = "";

    public SimulatedMachine Machine => machine;

    /// <summary>Whether it has a session, and has received its tasks in it.</summary>
    public bool IsConnected { get; private set; }

    /// <summary>The address of its latest manager.</summary>
    public string Manager { get; private set; } = "";

    /// <summary>The size of all updates of the endpoint table so far.</summary>
    public long TableBytes { get; private set; }

    public int LostSessions { get; private set; }

    /// <summary>Why it lost its latest session.</summary>
    public string WhyLost { get; private set; } = "";

    /// <summary>The epoch of its endpoint table, which each leader advances.</summary>
    public ulong TableEpoch { get; private set; }

    private EndpointSession Endpoints =>
        field ??= new(static () => true, CountAsync, static _ => { }, TimeProvider.System, Random.Shared, NullLogger.Instance);

    /// <param name="connecting">Limits how many agents connect at the same time.</param>
    public async Task RunAsync(SemaphoreSlim connecting)
    {
        var backoff = new SessionBackoff(Random.Shared);
        KnownManager? responding = null;
        while (true)
        {
            await Task.Delay(responding is null ? backoff.NextDelay() : TimeSpan.Zero);
            await connecting.WaitAsync();
            KnownManager manager = responding ?? remotes.Select()!;
            Manager = manager.Address;
            var registered = new TaskCompletionSource();
            Task session = SessionAsync(manager, registered.SetResult);
            await Task.WhenAny(registered.Task, session);
            connecting.Release();
            long began = TimeProvider.System.GetTimestamp();

            // A session always ends with an exception.
            await session.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            IsConnected = false;
            responding = (session.Exception?.InnerException as ManagerSilentException)?.Responding;
            if (registered.Task.IsCompleted)
            {
                WhyLost = session.Exception?.InnerException switch
                {
                    RpcException refusal => refusal.Status.Detail,
                    { } other => other.Message,
                    null => "cancelled",
                };
                LostSessions++;
                backoff.SessionEnded(TimeProvider.System.GetElapsedTime(began));
                remotes.Observe(manager, succeeded: true);
            }
            backoff.Failed(haveAllFailed: remotes.Observe(manager, succeeded: false));
        }
    }

    private async Task SessionAsync(KnownManager manager, Action onRegistered)
    {
        using GrpcChannel channel = ManagerChannel.As(identity, manager.Address);
        using var heartbeats = new Heartbeats(
            channel, () => remotes.Besides(manager), other => ManagerChannel.As(identity, other.Address), TimeProvider.System);
        var session = new ManagerSession(
            channel, manager.Address, heartbeats, machine.Reports, AssignAsync, TimeProvider.System, NullLogger.Instance);
        await session.RunAsync(
            new SessionRequest { Description = machine.Describe(identity.Current.TlsInfo), SessionId = _sessionId },
            (message, _) =>
            {
                _sessionId = message.SessionId;
                remotes.Replace(message.Managers);
                return Task.CompletedTask;
            },
            onRegistered,
            token => Beside(channel, token),
            CancellationToken.None);
    }

    private Task AssignAsync(AssignmentsMessage message, CancellationToken ct)
    {
        machine.Assign(message);
        IsConnected = true;
        return Task.CompletedTask;
    }

    // These calls load the managers as a real agent's do. Log and shell requests are ignored. Docker Swarm implements only the first call,
    // and only that one ends the session.
    private Task[] Beside(GrpcChannel channel, CancellationToken ct) =>
    [
        IgnoreAsync(new LogBroker.LogBrokerClient(channel).ListenSubscriptions(new(), cancellationToken: ct)),
        Task.WhenAll(
            IgnoreAsync(new TaskConnections.TaskConnectionsClient(channel).Listen(new(), cancellationToken: ct)),
            new NodeHealth.NodeHealthClient(channel).ReportAsync(new(), cancellationToken: ct).ResponseAsync,
            ReportUsageAsync(new(channel), ct),
            Endpoints.RunAsync(new(channel), ct)),
    ];

    private static async Task IgnoreAsync<T>(AsyncServerStreamingCall<T> call)
        where T : class
    {
        using (call)
        {
            while (await call.ResponseStream.MoveNext())
            {
            }
        }
    }

    private Task CountAsync(EndpointUpdate update, CancellationToken ct)
    {
        TableBytes += update.CalculateSize();
        TableEpoch = update.More ? TableEpoch : update.Version.Epoch;
        return Task.CompletedTask;
    }

    private async Task ReportUsageAsync(Skep.V1.Usage.UsageClient client, CancellationToken ct)
    {
        for (TimeSpan pause = UsagePeriod * Random.Shared.NextDouble(); ; pause = UsagePeriod)
        {
            await Task.Delay(pause, ct);

            // As on a real node, the next report replaces one that failed.
            Task sent = client.ReportAsync(machine.Measure(), cancellationToken: ct).ResponseAsync;
            await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
