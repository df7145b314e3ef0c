using Skep.V1;
using Kind = Skep.V1.TrafficItem.Types.Kind;

namespace Skep.Node.Traffic.Serving;

/// <summary>Turns the daemon's updates into changes, so that a complete one disturbs nothing that is unchanged. Pure.</summary>
internal sealed class AppliedItems
{
    // Names are cheap to apply again, and may be many, so only their keys are kept.
    private readonly Dictionary<(Kind Kind, string Key), TrafficItem?> _applied = [];
    private HashSet<(Kind, string)> _inUpdate = [];

    /// <summary>Forgets the parts of an update whose daemon has ended.</summary>
    public void AbandonUpdate() => _inUpdate = [];

    /// <summary>Makes the next complete update repeat changes that have failed.</summary>
    public void ApplyAgain(List<TrafficItem> changes) => changes.ForEach(item => _applied[(item.Kind, item.Key)] = null);

    /// <summary>The items of a part that differ, followed by those that a complete update removes.</summary>
    public List<TrafficItem> Apply(TrafficUpdate part)
    {
        List<TrafficItem> changes = [];
        foreach (TrafficItem item in part.Items)
        {
            (Kind, string) id = (item.Kind, item.Key);
            _inUpdate.Add(id);
            if (item.Equals(_applied.GetValueOrDefault(id)))
            {
                continue;
            }
            changes.Add(item);
            if (item.ValueCase == TrafficItem.ValueOneofCase.None)
            {
                _applied.Remove(id);
            }
            else
            {
                _applied[id] = item.Kind == Kind.Name ? null : item;
            }
        }
        if (part.CompleteKinds.Count > 0)
        {
            changes.AddRange(RemoveOthers(part.CompleteKinds));
        }
        if (!part.More && _inUpdate.Count > 0)
        {
            _inUpdate = [];
        }
        return changes;
    }

    private List<TrafficItem> RemoveOthers(ICollection<Kind> kinds)
    {
        List<(Kind Kind, string Key)> gone = [.. _applied.Keys.Where(id => kinds.Contains(id.Kind) && !_inUpdate.Contains(id))];
        gone.ForEach(id => _applied.Remove(id));
        return gone.ConvertAll(static id => new TrafficItem { Kind = id.Kind, Key = id.Key });
    }
}
