namespace Skep.Streams.Brokers;

/// <summary>This broker's identity since its last start.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Epoch">Rises with each start.</param>
internal sealed record BrokerIdentity(int Id, long Epoch, string ClusterId);
