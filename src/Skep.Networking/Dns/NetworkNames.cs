namespace Skep.Networking.Dns;

/// <summary>The names and addresses of one network. Not thread-safe.</summary>
internal sealed class NetworkNames
{
    private const string TasksPrefix = "tasks.";

    private readonly Dictionary<string, List<NameOwner>> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<NameOwner>> _byHostname = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<NameOwner>> _containers = new(StringComparer.Ordinal);
    private readonly Dictionary<UInt128, List<NameOwner>> _byAddress = [];

    // Independent of the services' entries, which may arrive after their tasks'.
    private readonly Dictionary<(string ServiceId, bool IPv6), AddressPool> _serving = [];

    // By the service's ID.
    private readonly Dictionary<string, string> _stacks = [];
    private int _owners;

    public bool IsEmpty => _owners == 0;

    public void Add(NameOwner owner)
    {
        _owners++;
        foreach ((Dictionary<string, List<NameOwner>> table, string name) in EntriesOf(owner))
        {
            table.AddTo(name, owner);
        }

        if (owner.IsService)
        {
            _stacks[owner.ServiceId] = owner.Stack;
        }

        AddAddress(owner, ipv6: false);
        AddAddress(owner, ipv6: true);
    }

    public void Remove(NameOwner owner)
    {
        _owners--;
        foreach ((Dictionary<string, List<NameOwner>> table, string name) in EntriesOf(owner))
        {
            table.RemoveFrom(name, owner);
        }

        if (owner.IsService)
        {
            _stacks.Remove(owner.ServiceId);
        }

        RemoveAddress(owner, ipv6: false);
        RemoveAddress(owner, ipv6: true);
    }

    /// <summary>The name of the task or service that got the address last.</summary>
    public string? NameOf(UInt128 address) => _byAddress.GetValueOrDefault(address) is [.., { Names: [var name, ..] }] ? name : null;

    /// <summary>Writes as many of a name's addresses as fit, in random order.</summary>
    /// <returns>How many addresses the name has in that family; null if the name does not exist.</returns>
    public int? Resolve(in NameSearch search, ReadOnlySpan<char> name, Span<UInt128> addresses, Random random)
    {
        if (search.Kind == NameKind.Container)
        {
            return Draw(Find(_containers, name), search, tasks: false, addresses, random);
        }

        List<NameOwner>? hosts = Find(_byHostname, name);
        if (search.Kind == NameKind.Hostname)
        {
            return Draw(hosts, search, tasks: false, addresses, random);
        }

        List<NameOwner>? owners = Find(_byName, name);
        if (owners is not null && hosts is not null && AreStarting(hosts, owners))
        {
            return Draw(hosts, search, tasks: false, addresses, random);
        }

        return owners is null && name.StartsWith(TasksPrefix, StringComparison.Ordinal)
            ? Draw(Find(_byName, name[TasksPrefix.Length..]), search, tasks: true, addresses, random)
            : Draw(owners, search, tasks: false, addresses, random);
    }

    private static List<NameOwner>? Find(Dictionary<string, List<NameOwner>> names, ReadOnlySpan<char> name) =>
        names.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out List<NameOwner>? owners) ? owners : null;

    private IEnumerable<(Dictionary<string, List<NameOwner>> Table, string Name)> EntriesOf(NameOwner owner)
    {
        string[] hostname = owner.Hostname.Length > 0 ? [owner.Hostname] : [];
        return owner.IsContainer
            ? owner.Names.Union(hostname).Select(name => (_containers, name))
            : owner.Names.Select(name => (_byName, name)).Concat(hostname.Select(name => (_byHostname, name)));
    }

    // A service's name is often also the host name of its task. Its virtual IP refuses connections until that task is healthy, and the
    // members of a cluster become healthy only after they have reached each other.
    private bool AreStarting(List<NameOwner> hosts, List<NameOwner> owners)
    {
        if (owners is not [{ IsService: true } service] || IsServed(service))
        {
            return false;
        }

        foreach (NameOwner host in hosts)
        {
            if (host.ServiceId != service.ServiceId)
            {
                return false;
            }
        }

        return true;
    }

    private bool IsServed(NameOwner service) => _serving.ContainsKey((service.ServiceId, false));

    // Null if none of the owners is part of the search.
    private int? Draw(List<NameOwner>? owners, in NameSearch search, bool tasks, Span<UInt128> addresses, Random random)
    {
        if (owners is null)
        {
            return null;
        }

        int? found = null;
        foreach (NameOwner owner in owners)
        {
            if (ShareOf(owner, search, tasks) is { } share)
            {
                found = (found ?? 0) + share.Count;
            }
        }

        if (found is not (> 0 and int total))
        {
            return found;
        }

        // Systematic sampling: each owner gets its share of the response, so all addresses are equally likely, and none is visited
        // that is not returned.
        addresses = addresses[..Math.Min(total, addresses.Length)];
        long position = random.Next(total);
        int start = 0;
        foreach (NameOwner owner in owners)
        {
            Share share = ShareOf(owner, search, tasks) ?? default;
            position += (long)share.Count * addresses.Length;
            int end = (int)(position / total);
            if (share.Pool is not null)
            {
                share.Pool.Draw(addresses[start..end], random);
            }
            else if (end > start)
            {
                addresses[start] = share.Address!.Value;
            }

            start = end;
        }

        random.Shuffle(addresses);
        return total;
    }

    // Null if the owner is not part of the search.
    private Share? ShareOf(NameOwner owner, in NameSearch search, bool tasks)
    {
        if ((tasks && !owner.IsService) || (search.OwnStackOnly && _stacks.GetValueOrDefault(owner.ServiceId) != search.Client.Stack))
        {
            return null;
        }

        // A task must be able to bind its service's name, and to check its own health under that name.
        bool isOwnService = owner.IsService && owner.ServiceId == search.Client.ServiceId;
        if (!tasks && isOwnService && (owner.HasOneTask || !IsServed(owner)))
        {
            return new Share(null, search.OwnAddress);
        }

        return tasks || owner.IsRoundRobin
            ? new Share(_serving.GetValueOrDefault((owner.ServiceId, search.IPv6)), null)
            : new Share(null, owner.Address(search.IPv6)?.Address);
    }

    private void AddAddress(NameOwner owner, bool ipv6)
    {
        if (owner.Address(ipv6) is not { } member)
        {
            return;
        }

        _byAddress.AddTo(member.Address, owner);
        if (owner.IsServingTask)
        {
            if (!_serving.TryGetValue((owner.ServiceId, ipv6), out AddressPool? pool))
            {
                _serving[(owner.ServiceId, ipv6)] = pool = new();
            }

            pool.Add(member);
        }
    }

    private void RemoveAddress(NameOwner owner, bool ipv6)
    {
        if (owner.Address(ipv6) is not { } member)
        {
            return;
        }

        _byAddress.RemoveFrom(member.Address, owner);
        if (owner.IsServingTask)
        {
            AddressPool pool = _serving[(owner.ServiceId, ipv6)];
            pool.Remove(member);
            if (pool.Count == 0)
            {
                _serving.Remove((owner.ServiceId, ipv6));
            }
        }
    }

    /// <summary>What one owner contributes to a response: the pool of its serving tasks, one address, or nothing.</summary>
    private readonly record struct Share(AddressPool? Pool, UInt128? Address)
    {
        public int Count => Pool?.Count ?? (Address is null ? 0 : 1);
    }
}
