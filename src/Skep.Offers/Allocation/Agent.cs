using Skep.Offers.Holdings;
using Skep.Scheduling;

namespace Skep.Offers.Allocation;

/// <summary>A node as the allocator knows it.</summary>
internal sealed class Agent(string id)
{
    private Bundle? _unoffered;

    public string Id => id;

    /// <summary>All that the node has; nothing while it accepts no tasks.</summary>
    public Quantities Total { get; set; }

    /// <summary>What no task holds, whether it is offered or not; nothing while the node accepts no tasks.</summary>
    public Bundle Free
    {
        get;
        set
        {
            if (!field.Contains(value) || !value.Contains(field))
            {
                field = value;
                Touch();
            }
        }
    } = Bundle.Empty;

    /// <summary>Whether a service waits for tasks of frameworks to end here.</summary>
    public bool IsAwaited
    {
        get;
        set
        {
            if (field != value)
            {
                field = value;
                Touch();
            }
        }
    }

    /// <summary>The outstanding offers, the oldest first.</summary>
    public List<OpenOffer> Offers { get; } = [];

    public Bundle Unoffered => _unoffered ??= Offers switch
    {
        [] => Free,
        [var whole] when whole.Resources == Free => Bundle.Empty,
        _ => Offers.Aggregate(Free, static (left, offer) => left - offer.Resources),
    };

    /// <summary>Who has declined what here.</summary>
    public Refusals Refusals { get; } = new();

    /// <summary>Whether <see cref="Free"/> may be less than what is offered.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Until this time nobody wants anything of it, unless it or a client changes.</summary>
    public long QuietUntilMs { get; set; }

    public void Touch() => (_unoffered, HasChanged, QuietUntilMs) = (null, true, 0);
}
