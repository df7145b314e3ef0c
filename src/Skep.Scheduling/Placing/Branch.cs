namespace Skep.Scheduling;

/// <summary>A part of the fleet that yields its best node: either nodes ordered by score, or branches ordered by task count.</summary>
internal abstract class Branch
{
    /// <summary>Active tasks of the service on all nodes of the branch.</summary>
    public int Tasks { get; set; }

    /// <summary>Removes the node that gets the next task; -1 if no node has capacity.</summary>
    public abstract int Take();

    /// <summary>Returns the node that was just taken, after it got a task.</summary>
    /// <param name="score">Its new score.</param>
    /// <param name="hasCapacity">Whether another such task would fit.</param>
    public abstract void Return(ulong score, bool hasCapacity);

    /// <summary>Called once when everything was added.</summary>
    public abstract void Seal();
}

/// <summary>Nodes, the one with the lowest score first.</summary>
internal sealed class NodeBranch(int capacity) : Branch
{
    private readonly List<(int Number, ulong Score)> _added = new(capacity);
    private PriorityQueue<int, ulong> _heap = new();
    private int _taken;

    /// <summary>Adds a node with free capacity.</summary>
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

/// <summary>Branches by the value of a node property, fewest tasks first; ties go to the earliest.</summary>
internal sealed class SpreadBranch : Branch
{
    private readonly Dictionary<string, Branch> _children = new(StringComparer.Ordinal);
    private readonly Dictionary<Branch, int> _order = new(ReferenceEqualityComparer.Instance);
    private PriorityQueue<Branch, (int Tasks, int Order)> _heap = new();
    private Branch? _taken;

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
        // A full branch is dropped.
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
