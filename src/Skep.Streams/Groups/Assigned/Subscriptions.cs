using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Groups.Assigned;

/// <summary>Resolves the subscriptions of a group's members to topics. Each is resolved again only when names or ACLs change.</summary>
internal sealed class Subscriptions
{
    private StreamsMetadata _metadata = StreamsMetadata.Empty;
    private Dictionary<Key, HashSet<Guid>> _resolved = [];

    /// <summary>The partition count of each subscribed topic, as of the last <see cref="Resolve"/>.</summary>
    public Dictionary<Guid, int> Partitions { get; private set; } = [];

    /// <summary>The names of these topics.</summary>
    public IEnumerable<string> Names => Partitions.Keys.Select(id => _metadata.Find(id)?.Name).OfType<string>();

    /// <summary>Takes newer metadata, and returns whether the subscriptions may now mean other partitions.</summary>
    public bool Refresh(StreamsMetadata now)
    {
        StreamsMetadata before = _metadata;
        _metadata = now;
        if (!ReferenceEquals(before.Names, now.Names) || !ReferenceEquals(before.Access, now.Access))
        {
            _resolved = [];
            return true;
        }

        return !ReferenceEquals(before.Topics, now.Topics)
            && Partitions.Any(known => now.Find(known.Key)?.Partitions.Length != known.Value);
    }

    /// <summary>The topics of each member. Members with the same subscription share a set.</summary>
    public List<IReadOnlySet<Guid>> Resolve(IEnumerable<AssignedMemberState> members)
    {
        Dictionary<Key, HashSet<Guid>> used = [];
        List<IReadOnlySet<Guid>> topics = [];
        foreach (AssignedMemberState member in members)
        {
            // Only a pattern depends on who asks.
            Caller caller = member.Pattern.Length > 0 ? new(member.User, member.ClientHost.TrimStart('/')) : default;
            var key = new Key(string.Join(',', member.Topics), member.Pattern, caller);
            used[key] = used.GetValueOrDefault(key) ?? _resolved.GetValueOrDefault(key) ?? Resolve(key, member.Topics);
            topics.Add(used[key]);
        }

        _resolved = used;
        Partitions = used.Values.SelectMany(static ids => ids).Distinct().ToDictionary(static id => id, CountOf);
        return topics;
    }

    private int CountOf(Guid topic) => _metadata.Topics[topic].Partitions.Length;

    // The automaton is not kept: each of a group's members may have another one.
    private HashSet<Guid> Resolve(Key key, IEnumerable<string> names)
    {
        if (key.Pattern.Length > 0 && TopicPattern.Parse(key.Pattern) is { } pattern)
        {
            CallerPermissions permissions = _metadata.Access.Of(key.Caller);
            names = names.Concat(_metadata.Names.Keys.Where(
                name => permissions.Allow(StreamsOperation.Describe, StreamsResource.Topic, name) && pattern.IsMatch(name)));
        }

        return [.. names.Select(_metadata.Find).OfType<Topic>().Select(static topic => topic.Id)];
    }

    private readonly record struct Key(string Names, string Pattern, Caller Caller);
}
