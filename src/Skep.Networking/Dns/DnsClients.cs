namespace Skep.Networking.Dns;

/// <summary>Finds local tasks by the source address of their queries. Thread-safe.</summary>
internal sealed class DnsClients
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, DnsClient> _byTask = [];
    private readonly Dictionary<UInt128, List<(string NetworkId, DnsClient Client)>> _bySource = [];

    // By their IDs. A container that is not a task has one for each of its networks.
    private readonly Dictionary<string, SwarmTask> _attachments = [];

    public void Put(SwarmTask task)
    {
        if (task.Spec?.Attachment is not { } attachment)
        {
            Replace(task.Id, DnsClient.Of(task));
            return;
        }

        lock (_lock)
        {
            _attachments[task.Id] = task;
            Merge(attachment.ContainerId);
        }
    }

    public void Remove(string taskId)
    {
        lock (_lock)
        {
            if (_attachments.Remove(taskId, out SwarmTask? removed))
            {
                Merge(removed.Spec.Attachment.ContainerId);
            }

            Replace(taskId, null);
        }
    }

    public DnsClient? Find(UInt128 source)
    {
        lock (_lock)
        {
            if (!_bySource.TryGetValue(source, out List<(string NetworkId, DnsClient Client)>? claims))
            {
                return null;
            }

            // Of two networks with overlapping subnets, only the first can exist on a node. Within it, the newest task has the
            // address: the managers reuse addresses, and the previous task may not have been removed yet.
            int newest = claims.Count - 1;
            while (claims[newest].NetworkId != claims[0].NetworkId)
            {
                newest--;
            }

            return claims[newest].Client;
        }
    }

    private void Merge(string containerId)
    {
        IEnumerable<SwarmTask> own = _attachments.Values.Where(task => task.Spec.Attachment.ContainerId == containerId);
        var merged = new SwarmTask { Id = $"container/{containerId}", Networks = { own.SelectMany(static task => task.Networks) } };
        Replace(merged.Id, DnsClient.Of(merged));
    }

    private void Replace(string taskId, DnsClient? client)
    {
        lock (_lock)
        {
            if (_byTask.TryGetValue(taskId, out DnsClient? old))
            {
                if (client?.OtherNames == old.OtherNames && client.Networks.SequenceEqual(old.Networks))
                {
                    return;
                }

                _byTask.Remove(taskId);
                foreach (ClientNetwork network in old.Networks)
                {
                    _bySource.RemoveFrom(network.Source, (network.Id, old));
                }
            }

            if (client is not null)
            {
                _byTask[taskId] = client;
                foreach (ClientNetwork network in client.Networks)
                {
                    _bySource.AddTo(network.Source, (network.Id, client));
                }
            }
        }
    }
}
