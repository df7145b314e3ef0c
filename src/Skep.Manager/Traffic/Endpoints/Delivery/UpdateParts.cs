using Skep.Manager.Endpoints.Table;
using Skep.V1;

namespace Skep.Manager.Endpoints.Delivery;

/// <summary>Splits one update into messages that are far smaller than gRPC's limit of 4 MiB.</summary>
/// <param name="sequence">The number of the first message.</param>
internal sealed class UpdateParts(ulong sequence, EndpointVersion version, bool isComplete)
{
    /// <summary>The size of a message, unless it has only one entry. The store's limit for an object bounds that of an entry.</summary>
    public const int MaxPartBytes = 256 * 1024;

    private const int FramingBytes = 4;

    private int _bytes;

    /// <summary>The messages; none for an update without changes.</summary>
    public List<EndpointUpdate> Parts { get; } = isComplete ? [new() { Sequence = sequence, Version = version, Complete = true }] : [];

    public void Put(Topic.Row row) => PartFor(row.SizeBytes).Put.Add(row.Entry!);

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
