namespace Skep.Display.Filter;

/// <summary>
/// The properties of other programs' windows into which a program is to put what they paste. It may change no others: some windows run
/// commands that they find in a property.
/// </summary>
public sealed class SelectionTransfers
{
    private const int MaxTransfers = 64;

    private readonly Lock _gate = new();
    private readonly Queue<(uint Window, uint Property)> _requested = new();

    /// <summary>Another program has asked for data.</summary>
    public void Add(uint window, uint property)
    {
        lock (_gate)
        {
            if (_requested.Contains((window, property)))
            {
                return;
            }

            _requested.Enqueue((window, property));
            if (_requested.Count > MaxTransfers)
            {
                _requested.Dequeue();
            }
        }
    }

    internal bool Has(uint window, uint property)
    {
        lock (_gate)
        {
            return _requested.Contains((window, property));
        }
    }
}
