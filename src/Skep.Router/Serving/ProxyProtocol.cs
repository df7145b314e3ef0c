using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Skep.Router.Requests;

namespace Skep.Router.Serving;

/// <summary>Reads the optional header with which a TCP load balancer names its client: HAProxy's PROXY protocol, version 1 or 2.</summary>
internal static class ProxyProtocol
{
    private const int MaxTextBytes = 107, BinaryHeadBytes = 16, MaxBytes = 4096;

    private static ReadOnlySpan<byte> TextSignature => "PROXY "u8;

    private static ReadOnlySpan<byte> BinarySignature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <returns>False if the header is invalid, or did not arrive.</returns>
    public static async Task<bool> TryReadAsync(ConnectionContext connection, TimeSpan timeout)
    {
        ClientConnection client = connection.Features.GetRequiredFeature<ClientConnection>();
        PipeReader input = connection.Transport.Input;
        using var timer = new CancellationTokenSource(timeout);
        try
        {
            while (client.IsTrusted)
            {
                ReadResult read = await input.ReadAsync(timer.Token);
                byte[] start = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MaxBytes)).ToArray();
                OperationStatus status = Parse(start, out int length, out IPAddress? source);
                if (status == OperationStatus.Done)
                {
                    input.AdvanceTo(read.Buffer.GetPosition(length));
                    client.ComeFrom(source ?? client.Ip);
                    return true;
                }
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (status == OperationStatus.InvalidData || read.IsCompleted)
                {
                    // A check that only connects is no fault.
                    return start.Length == 0;
                }
            }
            return true;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return false;
        }
    }

    /// <param name="length">0 if the connection begins without a header.</param>
    /// <param name="source">Null if the header names no client, as in the load balancer's own checks.</param>
    internal static OperationStatus Parse(ReadOnlySpan<byte> start, out int length, out IPAddress? source)
    {
        (length, source) = (0, null);
        if (start.StartsWith(TextSignature))
        {
            return ParseText(start, out length, out source);
        }
        if (start.StartsWith(BinarySignature))
        {
            return ParseBinary(start, out length, out source);
        }
        return TextSignature.StartsWith(start) || BinarySignature.StartsWith(start) ? OperationStatus.NeedMoreData : OperationStatus.Done;
    }

    private static OperationStatus ParseText(ReadOnlySpan<byte> start, out int length, out IPAddress? source)
    {
        int end = start[..Math.Min(start.Length, MaxTextBytes)].IndexOf("\r\n"u8);
        (length, source) = (end + 2, null);
        if (end < 0)
        {
            return start.Length < MaxTextBytes ? OperationStatus.NeedMoreData : OperationStatus.InvalidData;
        }
        return Encoding.ASCII.GetString(start[..end]).Split(' ') switch
        {
            [_, "UNKNOWN", ..] => OperationStatus.Done,
            [_, "TCP4" or "TCP6", var address, _, _, _] when IPAddress.TryParse(address, out source) => OperationStatus.Done,
            _ => OperationStatus.InvalidData,
        };
    }

    private static OperationStatus ParseBinary(ReadOnlySpan<byte> start, out int length, out IPAddress? source)
    {
        const byte Local = 0x20, Proxied = 0x21;
        source = null;
        length = start.Length < BinaryHeadBytes ? BinaryHeadBytes : BinaryHeadBytes + BinaryPrimitives.ReadUInt16BigEndian(start[14..]);
        if (start.Length < length)
        {
            return length > MaxBytes ? OperationStatus.InvalidData : OperationStatus.NeedMoreData;
        }
        int addressBytes = (start[13] >> 4) switch { 1 => 4, 2 => 16, _ => 0 };
        if (start[12] is not (Local or Proxied) || length < BinaryHeadBytes + (2 * addressBytes))
        {
            return OperationStatus.InvalidData;
        }
        source = start[12] == Proxied && addressBytes > 0 ? new(start.Slice(BinaryHeadBytes, addressBytes)) : null;
        return OperationStatus.Done;
    }
}
