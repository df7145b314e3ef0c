namespace Skep.Scheduling;

/// <summary>A part of the fleet that hands out its best node: either nodes by score, or branches by how many tasks they have.</summary>
internal abstract class Branch
{
    /// <summary>Active tasks of the service on all nodes of the branch.</summary>
    public int Tasks { get; set; }

    /// <summary>Takes out the node that is to get the next task; -1 when no node has room.</summary>
    public abstract int Take();

    /// <summary>Gives back the node just taken, which got a task.</summary>
    /// <param name="score">Its new score.</param>
    /// <param name="hasCapacity">Whether another such task would fit.</param>
    public abstract void Return(ulong score, bool hasCapacity);

    /// <summary>Called once when everything was added.</summary>
    public abstract void Seal();
}

/// <summary>Nodes, the one with the least score first.</summary>
internal sealed class NodeBranch(int capacity) : Branch
{
    private readonly List<(int Number, ulong Score)> _added = new(capacity);
    private PriorityQueue<int, ulong> _heap = new();
    private int _taken;

    /// <summary>Adds a node with room.</summary>
    public void Add(int number, ulong score) => _added.Add((number, score));

    public override void Seal() => _heap = new(_added);

    public override int Take() => _taken = _heap.TryDequeue(out int number, out _) ? number : -1;

    public override void Return(ulong score, bool hasCapacity)
    {
        Tasks++;
        if (hasCapacity)
        {
            _heap.Enqueue(_taken, score);
        }
    }
}

/// <summary>Branches by the value of a node property, the one with fewest tasks first; of equals the one that came first.</summary>
internal sealed class SpreadBranch : Branch
{
    private readonly Dictionary<string, Branch> _children = new(StringComparer.Ordinal);
    private readonly Dictionary<Branch, int> _order = new(ReferenceEqualityComparer.Instance);
    private PriorityQueue<Branch, (int Tasks, int Order)> _heap = new();
    private Branch? _taken;

    /// <summary>The branch of a value.</summary>
    public T Child<T>(string value, Func<T> create)
        where T : Branch
    {
        if (!_children.TryGetValue(value, out Branch? child))
        {
            _children[value] = child = create();
            _order[child] = _order.Count;
        }
        return (T)child;
    }

    public override void Seal()
    {
        foreach (Branch child in _children.Values)
        {
            child.Seal();
        }
        _heap = new(_children.Values.Select(c => (c, (c.Tasks, _order[c]))));
    }

    public override int Take()
    {
        // A branch without room is left out from here on.
        while (_heap.TryDequeue(out _taken, out _))
        {
            int number = _taken.Take();
            if (number >= 0)
            {
                return number;
            }
        }
        return -1;
    }

    public override void Return(ulong score, bool hasCapacity)
    {
        _taken!.Return(score, hasCapacity);
        Tasks++;
        _heap.Enqueue(_taken, (_taken.Tasks, _order[_taken]));
    }
}
