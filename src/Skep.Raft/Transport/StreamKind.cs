using System.Text;

namespace Skep.Raft.Transport;

/// <summary>
/// The start of a stream between members: what it carries, and the sender's address, so that a member that knows no peers yet can respond.
/// </summary>
internal static class StreamKind
{
    public const byte Messages = 1;
    public const byte Snapshot = 2;

    public static byte[] Opening(byte kind, RaftMember self)
    {
        byte[] address = Encoding.UTF8.GetBytes(self.Address);
        return [kind, checked((byte)address.Length), .. address];
    }

    /// <returns>null if the stream ends before it began.</returns>
    /// <exception cref="InvalidDataException">The stream starts with something else, and must not be trusted.</exception>
    public static async ValueTask<(byte Kind, string Address)?> ReadOpeningAsync(Stream stream, CancellationToken ct)
    {
        byte[] head = new byte[2];
        if (await stream.ReadAtLeastAsync(head, 2, throwOnEndOfStream: false, ct) < 2)
        {
            return null;
        }

        if (head[0] is not (Messages or Snapshot))
        {
            throw new InvalidDataException($"a peer opened a stream of kind {head[0]}; expected {Messages} or {Snapshot}");
        }

        byte[] address = new byte[head[1]];
        await stream.ReadExactlyAsync(address, ct);
        return (head[0], ReadAddress(address));
    }

    /// <summary>Whether a peer accepts a string as an address.</summary>
    public static bool IsValidAddress(string address) =>
        address.Length <= byte.MaxValue && !address.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <exception cref="InvalidDataException">It is not a valid address.</exception>
    public static string ReadAddress(ReadOnlySpan<byte> address) => address.ContainsAnyExceptInRange((byte)'!', (byte)'~')
        ? throw new InvalidDataException("a peer sent an invalid address: expected host:port")
        : Encoding.ASCII.GetString(address);
}
