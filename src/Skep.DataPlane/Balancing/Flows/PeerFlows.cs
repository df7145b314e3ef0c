using Skep.DataPlane.Balancing.Hashing;

namespace Skep.DataPlane.Balancing.Flows;

/// <summary>
/// The flows of the other workers. The network card or the kernel distributes packets to workers by a hash, which can differ for the two
/// directions of a connection. So a packet may arrive at a worker that does not know its flow. This class then finds the right worker with
/// one lookup in each table.
/// </summary>
internal sealed class PeerFlows
{
    /// <summary>The result if no worker knows the flow.</summary>
    public const int Nobody = -1;
    private FlowTable[] _tables = [];
    private FlowTable[] _queried = [];

    /// <summary>The tables of the other workers, by the numbers that <see cref="Find"/> returns. Set before the first packet.</summary>
    public IReadOnlyList<FlowTable> Tables
    {
        set => _queried = _tables = [.. value];
    }

    /// <summary>
    /// Whether the next packets were handed over by another worker. That worker has searched already, so they are not handed over again.
    /// </summary>
    public bool IsFinal
    {
        get;
        set => (field, _queried) = (value, value ? [] : _tables);
    }

    /// <summary>Finds the worker that seems to know a flow.</summary>
    public int Find(in FlowKey key, ulong hash)
    {
        FlowTable[] tables = _queried;
        for (int i = 0; i < tables.Length; i++)
        {
            if (tables[i].SeemsToHold(key, hash))
            {
                return i;
            }
        }
        return Nobody;
    }
}
