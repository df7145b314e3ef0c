using Google.Protobuf;
using Skep.Manager.Endpoints.Table;
using Skep.V1;

namespace Skep.Manager.Endpoints.Delivery;

/// <summary>Splits one update into messages that are far smaller than gRPC's limit of 4 MiB.</summary>
/// <param name="sequence">The number of the first message.</param>
/// <param name="isCompact">Whether the node knows blocks and digests.</param>
internal sealed class UpdateParts(ulong sequence, EndpointVersion version, bool isComplete, bool isCompact)
{
    /// <summary>The size of a message, unless it has only one entry. The store's limit for an object bounds that of an entry.</summary>
    public const int MaxPartBytes = 256 * 1024;

    private const int FramingBytes = 4;
    private const int MinRowsOfBlock = 4;

    private int _bytes;

    /// <summary>The messages; none for an update without changes.</summary>
    public List<EndpointUpdate> Parts { get; } = isComplete ? [new() { Sequence = sequence, Version = version, Complete = true }] : [];

    /// <summary>Adds rows of one block, or the whole block if that is smaller. The node has its other rows already.</summary>
    public void Put(Topic topic, List<Topic.Row> rows)
    {
        ByteString? block = isCompact && rows.Count >= MinRowsOfBlock ? topic.BlockOf(rows[0]) : null;
        if (block is not null && block.Length < rows.Sum(static row => row.SizeBytes))
        {
            PartFor(block.Length).Blocks.Add(block);
            return;
        }
        foreach (Topic.Row row in rows)
        {
            PartFor(row.SizeBytes).Put.Add(row.Entry!);
        }
    }

    public void Keep(Topic topic) => PartFor(topic.Name.Length).KeptTopics.Add(topic.Name);

    public void SetDigest(Topic topic, ByteString digest)
    {
        if (isCompact)
        {
            PartFor(topic.Name.Length + digest.Length).Digests[topic.Name] = digest;
        }
    }

    public void Remove(string key) => PartFor(key.Length).Removed.Add(key);

    private EndpointUpdate PartFor(int bytes)
    {
        if (Parts.Count == 0 || (_bytes > 0 && _bytes + bytes + FramingBytes > MaxPartBytes))
        {
            Parts.LastOrDefault()?.More = true;
            Parts.Add(new() { Sequence = sequence + (ulong)Parts.Count, Version = version });
            _bytes = 0;
        }
        _bytes += bytes + FramingBytes;
        return Parts[^1];
    }
}
