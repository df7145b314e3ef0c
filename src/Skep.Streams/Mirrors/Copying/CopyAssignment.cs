using System.Net;
using Skep.Streams.Storage;

namespace Skep.Streams.Mirrors.Copying;

/// <summary>A partition to copy, for as long as neither its leader here nor that in the source changes.</summary>
/// <param name="Epoch">The leader epoch in this cluster.</param>
/// <param name="SourceEpoch">The leader epoch in the source.</param>
internal sealed record CopyAssignment(
    PartitionId Id, int Epoch, string Topic, bool IsCompacted, Guid SourceTopic, DnsEndPoint SourceLeader, int SourceEpoch);
