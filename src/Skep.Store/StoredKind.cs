using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Store;

/// <summary>
/// Messages of one kind in the cluster's store, by key. Each is a SwarmKit resource, which managers of the first release also store,
/// replicate and back up.
/// </summary>
/// <param name="kind">The resources' kind, with the version of their format.</param>
/// <param name="parser">Reads a message.</param>
public sealed class StoredKind<T>(string kind, MessageParser<T> parser)
    where T : class, IMessage<T>
{
    /// <summary>The message with a key, or null.</summary>
    public T? Find(IStoreView view, string key) => view.Get<Resource>(IdOf(key)) is { } stored ? Parse(stored) : null;

    /// <summary>All messages, in no order.</summary>
    public List<(string Key, T Value)> All(IStoreLists view) => [.. view.ResourcesOfKind(kind).Select(Read).OfType<(string, T)>()];

    /// <summary>The keys of all messages, in no order. It parses none.</summary>
    public IEnumerable<string> Keys(IStoreLists view) => view.ResourcesOfKind(kind).Select(KeyOf).OfType<string>();

    /// <summary>The key of the message in a resource; null if that is of another kind, or was made by the control API.</summary>
    public string? KeyOf(Resource stored) =>
        stored.Kind == kind && stored.Id.StartsWith(kind + ".", StringComparison.Ordinal) ? stored.Id[(kind.Length + 1)..] : null;

    /// <summary>The message in a resource; null if that is of another kind, or was made by the control API.</summary>
    public (string Key, T Value)? Read(Resource stored) => KeyOf(stored) is { } key ? (key, Parse(stored)) : null;

    /// <summary>Adds or replaces a message.</summary>
    public void Put(WriteTransaction tx, string key, T value)
    {
        string id = IdOf(key);
        var resource = new Resource
        {
            Id = id,
            Kind = kind,
            Annotations = new() { Name = id },
            Payload = new Any { TypeUrl = kind, Value = value.ToByteString() },
            Meta = tx.Get<Resource>(id)?.Meta,
        };
        if (resource.Meta is null)
        {
            tx.Create(resource);
        }
        else
        {
            tx.Update(resource);
        }
    }

    /// <summary>Removes a message, if there is one.</summary>
    public void Remove(WriteTransaction tx, string key)
    {
        if (tx.Get<Resource>(IdOf(key)) is { } stored)
        {
            tx.Remove<Resource>(stored.Id);
        }
    }

    /// <summary>Removes the messages that pass a test, but no more than a number: a transaction is bounded.</summary>
    public void RemoveWhere(WriteTransaction tx, int max, Func<T, bool> passes)
    {
        foreach ((string key, _) in All(tx).Where(stored => passes(stored.Value)).Take(max))
        {
            Remove(tx, key);
        }
    }

    private string IdOf(string key) => $"{kind}.{key}";

    private T Parse(Resource stored) => parser.ParseFrom(stored.Payload.Value);
}
