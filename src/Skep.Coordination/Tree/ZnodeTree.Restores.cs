namespace Skep.Coordination.Tree;

internal sealed partial class ZnodeTree
{
    /// <summary>Makes a tree that was read from a backup ready to serve.</summary>
    /// <returns>The number of znodes whose sequence could not be advanced by the whole step.</returns>
    public int Advance(RestoreAdvance advance)
    {
        Begin(advance.Zxid);
        int limited = 0;
        for (int id = Root; id < _nodes.End; id++)
        {
            // A container is removed once its counter is above zero and it has no children.
            if (_nodes[id] is { Blob.IsNone: true } or { Owner: Node.Container, Creations: 0 })
            {
                continue;
            }
            int sequence = _nodes[id].Creations;
            long wanted = (long)sequence + advance.SequenceStep;
            if (sequence < 0 || wanted > RestoreAdvance.MaxSequence)
            {
                limited++;
            }
            if (sequence is >= 0 and < RestoreAdvance.MaxSequence)
            {
                _nodes.Write(id).Creations = (int)Math.Min(wanted, RestoreAdvance.MaxSequence);
            }
        }

        // The stored statistics include the ephemeral nodes, which the backup lacks.
        foreach (string quota in _quotas)
        {
            if (Find(QuotaPath + quota + Stats) is not 0 and int stats)
            {
                SetStats(stats, Measure(Find(quota)));
            }
        }
        return limited;
    }
}
