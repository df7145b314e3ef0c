using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Incidents;
using Skep.Manager.Loops;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Alerts;

/// <summary>
/// Delivers the messages of incidents at least once: it records a delivery after the receiver has accepted it. Each receiver has one
/// request in flight, and waits for no other.
/// </summary>
internal sealed partial class AlertSender(ClusterStore store, IIncidentLog log, AlertPoster poster, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    // Also the rate that Slack allows.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // By the receiver's ID.
    private readonly ConcurrentDictionary<string, (ReceiverQueue Queue, Task Sending)> _receivers = [];

    /// <summary>The receivers, with the state of their deliveries.</summary>
    public IEnumerable<AlertReceiver> Describe() =>
        from stored in StoredReceivers.All(store)
        let pending = log.All().Count(incident => ReceiverQueue.IsPending(stored, incident, Time.GetUtcNow()))
        let error = pending > 0 ? _receivers.GetValueOrDefault(stored.Id).Queue?.Error : null
        select new AlertReceiver(stored.Receiver) { Pending = (uint)pending, Error = error ?? "" };

    protected override async Task RunAsync(CancellationToken ct)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Interval, Time, ct);
                await StepAsync(ct);
            }
        }
        finally
        {
            await Task.WhenAll(_receivers.Values.Select(static r => r.Sending)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _receivers.Clear();
        }
    }

    private async Task StepAsync(CancellationToken ct)
    {
        var receivers = StoredReceivers.All(store).ToDictionary(static r => r.Id);
        foreach (StoredReceiver added in receivers.Values.Where(r => !_receivers.ContainsKey(r.Id)))
        {
            _receivers[added.Id] = (new(added), Task.CompletedTask);
        }

        // The incidents are read afterwards, so that they show what these receivers have accepted.
        var idle = _receivers.Where(static r => r.Value.Sending.IsCompleted).ToList();
        IReadOnlyList<StoredIncident> incidents = idle.Count > 0 ? log.All() : [];
        foreach ((string id, (ReceiverQueue queue, Task sent)) in idle)
        {
            await sent;
            if (!receivers.TryGetValue(id, out StoredReceiver? receiver))
            {
                _receivers.TryRemove(id, out _);
            }
            else if (queue.Next(incidents, Time.GetUtcNow()) is var (incident, isEnd))
            {
                _receivers[id] = (queue, SendAsync(receiver, queue, incident, isEnd, ct));
            }
        }
    }

    private async Task SendAsync(StoredReceiver receiver, ReceiverQueue queue, Incident incident, bool isEnd, CancellationToken ct)
    {
        string? error = await poster.PostAsync(receiver, incident, isEnd, ct);
        if (error is not null && error != queue.Error)
        {
            LogFailed(Logger, receiver.Receiver.Name, error);
        }
        queue.Note(incident, error, Time.GetUtcNow());

        // While the store rejects the record, the message must not be sent again and again.
        while (error is null && log.All().Any(s => IsSent(s) && !DeliveredOf(s).Contains(receiver.Id)))
        {
            try
            {
                await log.ChangeAsync(incident.Id, Mark, ct);
            }
            catch (StoreException e) when (e.Kind == StoreErrorKind.Full)
            {
                await Task.Delay(Interval, Time, ct);
            }
        }

        ICollection<string> DeliveredOf(StoredIncident stored) => isEnd ? stored.EndDelivered : stored.StartDelivered;

        // If it has got worse meanwhile, another message is due.
        bool IsSent(StoredIncident stored) => stored.Incident.Id == incident.Id && stored.Incident.Escalations == incident.Escalations;

        StoredIncident? Mark(StoredIncident? stored)
        {
            if (stored is not null && IsSent(stored))
            {
                DeliveredOf(stored).Add(receiver.Id);
            }
            return stored;
        }
    }

    [LoggerMessage(EventId = 1407, Level = LogLevel.Warning, Message = "Alerts to {Receiver} fail and will be retried: {Reason}")]
    private static partial void LogFailed(ILogger logger, string receiver, string reason);
}
