using Skep.Api;
using Skep.Manager.Shares;
using Skep.Offers.Holdings;
using Skep.Scheduling;
using Skep.V1;

namespace Skep.Offers.Core;

/// <summary>Reserves resources of a node for a role, and unreserves them.</summary>
internal sealed class Reservations(Books books)
{
    public const int MaxPerNode = 64;

    private const int StoredBytes = 8 * 1024;

    /// <summary>Reads what an operation is to reserve or unreserve.</summary>
    /// <exception cref="FormatException">The operation is invalid.</exception>
    public static Bundle Read(IReadOnlyCollection<Mesos.AgentResource> resources) => ResourceMessages.Read(resources) switch
    {
        { Unreserved.IsEmpty: false } or { IsEmpty: true } => throw new FormatException("each resource must name its reservation"),
        { Whole.Quantities.Gpus: > 0 } => throw new FormatException("Skep does not reserve gpus"),
        var reserved => reserved,
    };

    /// <summary>Loads a reservation that an earlier leader stored.</summary>
    public void Load(string key, StoredReservation stored)
    {
        if (!books.Nodes.TryGetValue(stored.NodeId, out NodeBook? node))
        {
            Remove(key);
            return;
        }
        var owner = new ReservedFor(stored.Role, stored.Principal, stored.Labels);
        node.ReservationKeys[owner] = key;
        node.Reserved += Bundle.Of(owner, new(new(stored.NanoCpus, stored.MemoryBytes, stored.DiskBytes), PortSet.Of(stored.Ports)));
    }

    /// <summary>Reserves what is free on a node.</summary>
    /// <returns>Why it cannot; null if it is done.</returns>
    public string? Reserve(NodeBook node, Bundle wanted) => books.Fleet.Use(fleet =>
    {
        node.Count(fleet, books.IngressPorts);
        Bundle after = node.Reserved + wanted;
        string? fault = !node.Free.Unreserved.Contains(wanted.Whole) ? $"{node.Facts.Hostname} has only {node.Free.Unreserved} free"
            : after.Reserved.Count > MaxPerNode || after.Whole.Ports.Count > ResourceMessages.MaxPorts
            ? $"a node may have at most {MaxPerNode} reservations with {ResourceMessages.MaxPorts} ports"
            : wanted.Reserved.Select(r => fleet.Roles.Shortage(r.Key.Role, wanted.Whole.Quantities)?.Summary)
                .OfType<string>().FirstOrDefault();
        if (fault is null)
        {
            Change(node, after, wanted);
        }
        return fault;
    });

    /// <summary>Unreserves resources that are not in use.</summary>
    /// <returns>Why it cannot; null if it is done.</returns>
    public string? Unreserve(NodeBook node, Bundle unwanted) => books.Fleet.Use(_ =>
    {
        if (!(node.Reserved - node.Used).Contains(unwanted))
        {
            return $"{node.Facts.Hostname} has no such reservation that is unused; it has {node.Reserved - node.Used}";
        }
        Change(node, node.Reserved - unwanted, unwanted);
        return null;
    });

    public void Remove(string key) => books.Writes.Add(key.Length, tx => StoredShares.Reservations.Remove(tx, key));

    // The caller holds the fleet, so the scheduler never sees the node between a release and a claim. A changed reservation gets a new key:
    // the scheduler may see earlier commits only after this change, and must not mistake an earlier size for the current one.
    private void Change(NodeBook node, Bundle after, Bundle changed)
    {
        (Bundle before, node.Reserved) = (node.Reserved, after);
        foreach ((ReservedFor owner, _) in changed.Reserved)
        {
            if (node.ReservationKeys.Remove(owner, out string? old))
            {
                books.Fleet.Release(ReservationHold.Of(old, StoredOf(node, owner, before.Of(owner))));
                Remove(old);
            }
            if (after.Of(owner) is { IsEmpty: false } portion)
            {
                string key = node.ReservationKeys[owner] = Ids.New(books.Random);
                StoredReservation stored = StoredOf(node, owner, portion);
                books.Fleet.Claim(ReservationHold.Of(key, stored));
                books.Writes.Add(StoredBytes, tx => StoredShares.Reservations.Put(tx, key, stored));
            }
        }
        books.NeedsRound = true;
    }

    private static StoredReservation StoredOf(NodeBook node, ReservedFor owner, Portion portion) => new()
    {
        NodeId = node.Agent.Id,
        Role = owner.Role,
        Principal = owner.Principal,
        Labels = owner.Labels,
        NanoCpus = portion.Quantities.NanoCpus,
        MemoryBytes = portion.Quantities.MemoryBytes,
        DiskBytes = portion.Quantities.DiskBytes,
        Ports = { portion.Ports.Ports.Select(static port => (uint)port) },
    };
}
