using System.Buffers;

namespace Skep.Display.Filter;

/// <summary>
/// Filters what the server sends to a client, and changes only clipboard events: it records where the client is asked to put data, and maps
/// substitute selections back to their real names. The connection setup reply does not pass through here.
/// </summary>
/// <param name="isBigEndian">The program's byte order.</param>
/// <param name="facts">The user's X server.</param>
/// <param name="transfers">Learns where data may be put.</param>
public sealed class ReplyFilter(bool isBigEndian, ServerFacts facts, SelectionTransfers transfers)
{
    private const int MessageBytes = 32;
    private const byte Reply = 1;
    private const byte SelectionClear = 29;
    private const byte SelectionRequest = 30;
    private const byte SelectionNotify = 31;
    private const byte GenericEvent = 35;
    private const byte SentEvent = 0x80;

    private readonly ByteOrder _order = new(isBigEndian);
    private readonly byte[] _head = new byte[MessageBytes];
    private int _headLength;
    private long _rest;

    /// <summary>Filters a chunk of the server's stream; a message may span several chunks.</summary>
    /// <param name="output">Receives what the program gets.</param>
    public void Filter(ReadOnlySpan<byte> input, IBufferWriter<byte> output)
    {
        while (!input.IsEmpty)
        {
            if (_rest > 0)
            {
                int count = (int)Math.Min(_rest, input.Length);
                output.Write(input[..count]);
                _rest -= count;
                input = input[count..];
                continue;
            }

            int taken = Math.Min(MessageBytes - _headLength, input.Length);
            input[..taken].CopyTo(_head.AsSpan(_headLength));
            input = input[taken..];
            _headLength += taken;
            if (_headLength == MessageBytes)
            {
                Look();
                output.Write(_head);
                _headLength = 0;
            }
        }
    }

    private void Look()
    {
        byte kind = (byte)(_head[0] & ~SentEvent);
        switch (kind)
        {
            case Reply or GenericEvent:
                _rest = 4L * _order.Read32(_head.AsSpan(4));
                break;
            case SelectionRequest:
                // An old program names no property; then the target's name is meant.
                uint property = _order.Read32(_head.AsSpan(24));
                transfers.Add(_order.Read32(_head.AsSpan(12)), property != 0 ? property : _order.Read32(_head.AsSpan(20)));
                Rename(16);
                break;
            case SelectionClear or SelectionNotify:
                Rename(12);
                break;
        }
    }

    private void Rename(int offset)
    {
        foreach ((uint real, uint substitute) in facts.ClipboardSubstitutes)
        {
            if (_order.Read32(_head.AsSpan(offset)) == substitute)
            {
                _order.Write32(_head.AsSpan(offset), real);
                return;
            }
        }
    }
}
