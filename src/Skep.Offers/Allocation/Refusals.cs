using Skep.Offers.Holdings;

namespace Skep.Offers.Allocation;

/// <summary>
/// What clients have declined on one agent. In addition to Mesos's filters it keeps a cycle: a client that has declined gets another offer
/// only after all others have had one, or after a task was launched. Otherwise a client that declines everything would always have the
/// lowest share, and get every offer.
/// </summary>
internal sealed class Refusals
{
    private Refusal[] _bySlot = [];
    private Bundle _last = Bundle.Empty;
    private int _cycle = 1;

    public bool Any => _bySlot.Length > 0;

    public void Add(Client client, Bundle refused, long untilMs, bool hasPassed)
    {
        if (client.Slot >= _bySlot.Length)
        {
            Array.Resize(ref _bySlot, Math.Max(client.Slot + 1, _bySlot.Length * 3 / 2));
        }

        // Clients mostly decline the same, and a round compares shared bundles faster.
        refused = _last = _last.Contains(refused) && refused.Contains(_last) ? _last : refused;
        _bySlot[client.Slot] = new(refused, untilMs, client.Epoch, hasPassed ? _cycle : 0);
    }

    /// <summary>Until when the client's filter blocks such an offer; 0 if none does.</summary>
    public long KeepsBackUntilMs(Client client, Bundle offer, long nowMs) =>
        client.Slot < _bySlot.Length && _bySlot[client.Slot] is var refusal
        && refusal.UntilMs > nowMs && refusal.Epoch == client.Epoch && refusal.Refused.Contains(offer)
            ? refusal.UntilMs
            : 0;

    /// <summary>Whether the client has declined in this cycle.</summary>
    public bool HasPassed(Client client) =>
        client.Slot < _bySlot.Length && _bySlot[client.Slot].Cycle == _cycle && _bySlot[client.Slot].Epoch >= client.FirstEpoch;

    public void BeginCycle() => _cycle++;

    public void Clear() => _bySlot = [];

    private readonly record struct Refusal(Bundle Refused, long UntilMs, long Epoch, int Cycle);
}
