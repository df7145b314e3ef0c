using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Docker.DotNet.Models;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Networking.Model;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Finds the task with <c>skep.uses</c> that has an address. The engine gives the address of an ended container to the next one before
/// this node learns of the end, so a remembered address is only a hint, which the engine confirms each time.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A semaphore without a wait handle needs no disposal.")]
public sealed class BuiltInClients
{
    private const int MaxInspections = 8;

    private readonly EngineClient _engine;
    private readonly SemaphoreSlim _inspections = new(MaxInspections);
    private readonly ConcurrentDictionary<object, Client> _clients = [];
    private readonly ConcurrentDictionary<IPAddress, Client> _hints = [];
    private readonly SemaphoreSlim _scanning = new(1);
    private long _scansStarted;
    private long _lastCompleteScan;

    internal BuiltInClients(EngineClient engine) => _engine = engine;

    /// <summary>The running containers as they were last seen, for the time in which nobody can ask the engine.</summary>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    public async Task<RelayClients> ListAsync(CancellationToken ct)
    {
        await ScanAsync(ct);
        lock (_hints)
        {
            IEnumerable<RelayClient> running = _hints.Values.Distinct().Select(static client => client.Describe());
            return new() { Clients = { running.OrderBy(static client => client.TaskId, StringComparer.Ordinal) } };
        }
    }

    /// <summary>The task whose container is running with this address now; null if no task with the label has it.</summary>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    public async Task<RelayClient?> FindAsync(IPAddress address, CancellationToken ct)
    {
        if (await ConfirmAsync(address, ct) is { } task)
        {
            return task;
        }

        await ScanAsync(ct);
        return await ConfirmAsync(address, ct);
    }

    /// <summary>Adds a task if it has the label, until its controller calls <see cref="Remove"/>.</summary>
    internal void Add(object controller, SwarmTask task)
    {
        if (SkepLabels.Of(task).Used.Count > 0)
        {
            _clients[controller] = new Client(task);
        }
    }

    /// <summary>Notes that a task's container has been started, and so has all its addresses.</summary>
    internal void NoteStart(object controller) => _clients.GetValueOrDefault(controller)?.HasStarted = true;

    internal void Remove(object controller)
    {
        if (_clients.TryRemove(controller, out Client? client))
        {
            Forget(client);
        }
    }

    private static IPAddress[] AddressesOf(ContainerInspectResponse? container) => container is { State.Running: true }
        ? Addresses.Parse(container.NetworkSettings?.Networks?.Values.Select(static n => n.IPAddress ?? "") ?? [])
        : [];

    private async Task<RelayClient?> ConfirmAsync(IPAddress address, CancellationToken ct)
    {
        Client? client;
        lock (_hints)
        {
            // A scan replaces a client's hints in several steps.
            client = _hints.GetValueOrDefault(address);
        }

        if (client is null)
        {
            return null;
        }

        if (AddressesOf(await InspectAsync(client, ct)).Contains(address))
        {
            return client.Describe();
        }

        Forget(client);
        return null;
    }

    // The next scan inspects its container again.
    private void Forget(Client client)
    {
        lock (_hints)
        {
            Array.ForEach(client.Addresses, address => _hints.TryRemove(new(address, client)));
            (client.Addresses, client.IsKnown) = ([], false);
        }
    }

    // A container keeps its addresses, so only those that have not been seen after their start are inspected. One scan runs at a time, and
    // serves all callers that arrived before it began. The engine's list would be cheaper, but lacks a container in its first moments.
    private async Task ScanAsync(CancellationToken ct)
    {
        long startedBefore = Interlocked.Read(ref _scansStarted);
        await _scanning.WaitAsync(ct);
        try
        {
            if (_lastCompleteScan > startedBefore)
            {
                return;
            }

            long scan = Interlocked.Increment(ref _scansStarted);
            foreach ((object controller, Client client) in _clients.Where(static c => !c.Value.IsKnown))
            {
                // Until then, the container may still be replaced, or lack a network.
                bool hadStarted = client.HasStarted;
                var inspection = new Inspection(await InspectAsync(client, ct), EventCount: 0);
                lock (_hints)
                {
                    Forget(client);
                    client.Addresses = _clients.ContainsKey(controller) ? AddressesOf(inspection.Container) : [];
                    client.ProcessId = (int)(inspection.Container?.State?.Pid ?? 0);
                    client.IsKnown = (hadStarted && client.Addresses.Length > 0) || inspection is { HasEnded: true, WasStarted: true };
                    Array.ForEach(client.Addresses, address => _hints[address] = client);
                }
            }

            _lastCompleteScan = scan;
        }
        finally
        {
            _scanning.Release();
        }
    }

    // These requests have their own limit, so that connections neither wait for starting tasks nor delay them.
    private async Task<ContainerInspectResponse?> InspectAsync(Client client, CancellationToken ct)
    {
        await _inspections.WaitAsync(ct);
        try
        {
            ContainerInspectResponse container = await _engine.CallUnboundedAsync(
                (c, token) => c.Containers.InspectContainerAsync(ObjectNames.Of(client.Task), token), EngineClient.RequestTimeout, ct);
            return container.Config?.Labels is { } labels && labels.TryGetValue(ContainerLabels.TaskId, out string? id)
                && id == client.Task.Id ? container : null;
        }
        catch (EngineException e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }
        finally
        {
            _inspections.Release();
        }
    }

    private sealed class Client(SwarmTask task)
    {
        public SwarmTask Task => task;

        public IPAddress[] Addresses { get; set; } = [];

        public bool HasStarted { get; set; }

        public bool IsKnown { get; set; }

        public int ProcessId { get; set; }

        public RelayClient Describe() => new()
        {
            TaskId = task.Id,
            Name = ObjectNames.Of(task),
            Services = { SkepLabels.Of(task).Used.Select(static service => service.Name) },
            Addresses = { Addresses.Select(static address => $"{address}") },
            ProcessId = ProcessId,
        };
    }
}
