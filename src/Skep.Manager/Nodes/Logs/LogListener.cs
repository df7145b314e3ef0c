using Docker.Swarmkit.V1;
using Skep.Manager.Dispatch.Feeds;

namespace Skep.Manager.Logs;

/// <summary>
/// The stream of subscriptions to one agent. It sends the agent the difference between the subscriptions that it knows and those that are
/// open.
/// </summary>
internal sealed class LogListener(string nodeId)
{
    private readonly Signal _changed = new();
    private readonly Dictionary<string, LogSubscription> _notified = new(StringComparer.Ordinal);

    public string NodeId => nodeId;

    public void Wake() => _changed.Set();

    public async Task WaitAsync(CancellationToken ct) => await _changed.WaitAsync(ct);

    /// <summary>Returns the messages for the agent, given all open subscriptions.</summary>
    public List<SubscriptionMessage> Next(IReadOnlyCollection<LogSubscription> open)
    {
        var messages = new List<SubscriptionMessage>();
        foreach (LogSubscription subscription in open)
        {
            if (subscription.Awaits(nodeId) && _notified.TryAdd(subscription.Id, subscription))
            {
                messages.Add(subscription.Message);
            }
        }
        foreach (LogSubscription closed in _notified.Values.Except(open).ToList())
        {
            _notified.Remove(closed.Id);
            SubscriptionMessage message = closed.Message.Clone();
            message.Close = true;
            messages.Add(message);
        }
        return messages;
    }
}
