using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Tests.Endpoints;

/// <summary>A node's copy of the table. It asserts the rules of the protocol for every message.</summary>
internal sealed class Replica
{
    private readonly Dictionary<string, EndpointEntry> _entries = [];
    private readonly List<EndpointUpdate> _parts = [];

    /// <summary>The first message of its next call, if it resumes.</summary>
    public EndpointAck FirstAck { get; } = new() { IsCompact = true };

    public ulong Sequence { get; private set; }

    public (ulong Epoch, ulong Index) Version { get; private set; }

    public IReadOnlyCollection<EndpointEntry> Entries => _entries.Values;

    public IEnumerable<NodeEntry> Nodes => Of(e => e.Node);

    public IEnumerable<ServiceEntry> Services => Of(e => e.Service);

    public IEnumerable<TaskEntry> Tasks => Of(e => e.Task);

    public IEnumerable<PortEntry> Ports => Of(e => e.Port);

    public IEnumerable<PortNodeEntry> PortNodes => Of(e => e.PortNode);

    public IEnumerable<RoutesEntry> Routes => Of(e => e.Routes);

    public IEnumerable<RouteTaskEntry> RouteTasks => Of(e => e.RouteTask);

    /// <summary>Starts a new call, and keeps the table.</summary>
    public void Reconnect()
    {
        Sequence = 0;
        _parts.Clear();
    }

    public void Receive(EndpointUpdate part)
    {
        Assert.Equal(++Sequence, part.Sequence);
        Assert.True(Sequence > 1 || part.Complete, "a call starts with a complete table");
        Assert.False(part.Complete && _parts.Count > 0, "only the first part is marked complete");
        Assert.True((part.Version.Epoch, part.Version.Index).CompareTo(Version) >= 0, $"version {part.Version} follows {Version}");
        _parts.Add(part);
        if (part.More)
        {
            return;
        }
        var whole = new EndpointUpdate();
        _parts.ForEach(whole.MergeFrom);
        whole.Put.Add([.. EndpointBlocks.EntriesOf(whole).Skip(whole.Put.Count)]);
        Assert.Distinct(whole.Put.Select(e => e.Key).Concat(whole.Removed));
        if (whole.Complete)
        {
            whole.Put.Add(EndpointTopics.KeptBy(whole, Entries));
            _entries.Clear();
        }
        whole.Put.ToList().ForEach(e => _entries[e.Key] = e);
        whole.Removed.ToList().ForEach(key => _entries.Remove(key));
        _parts.ForEach(p => EndpointTopics.UpdateDigests(FirstAck.Digests, p));
        Version = (part.Version.Epoch, part.Version.Index);
        _parts.Clear();
    }

    private IEnumerable<T> Of<T>(Func<EndpointEntry, T?> kind)
        where T : class => _entries.Values.OrderBy(e => e.Key, StringComparer.Ordinal).Select(kind).OfType<T>();
}
