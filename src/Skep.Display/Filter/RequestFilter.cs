using System.Buffers;

namespace Skep.Display.Filter;

/// <summary>
/// Keeps a task's X client from reading or changing anything on the user's screen that is not the task's. Each request maps to exactly one
/// request, so that the sequence numbers in the server's replies stay correct. It buffers at most the head of one request.
/// </summary>
/// <remarks>
/// Instead of dropping a request, it sends one with the same kind of response: an id of 0 makes the server return the right error;
/// NoOperation replaces a request without a reply; an incomplete GetGeometry replaces one with a reply.
/// </remarks>
public sealed class RequestFilter
{
    // All fixed fields, and the longest list of attributes.
    private const int HeadBytes = 160;
    private const int UnitBytes = 4;
    private const byte GetGeometry = 14;
    private const byte NoOperation = 127;

    private readonly ByteOrder _order;
    private readonly SpecialRequests _special;
    private readonly string?[] _extensions = new string?[256];
    private readonly OwnResources _own;
    private readonly ServerFacts _facts;
    private readonly byte[] _head = new byte[HeadBytes];

    private int _headLength;
    private long _rest;
    private bool _isDropping;
    private bool _hasLongRequests;

    /// <param name="isBigEndian">The program's byte order.</param>
    /// <param name="own">The task's resources.</param>
    /// <param name="facts">The user's X server.</param>
    /// <param name="transfers">Where the program is asked to put data.</param>
    public RequestFilter(bool isBigEndian, OwnResources own, ServerFacts facts, SelectionTransfers transfers)
    {
        (_order, _own, _facts) = (new ByteOrder(isBigEndian), own, facts);
        _special = new SpecialRequests(own, facts, transfers);
        foreach ((string name, byte opcode) in facts.Extensions)
        {
            _extensions[opcode] = name;
        }
    }

    /// <summary>Filters a chunk of the client's stream; a request may span several chunks.</summary>
    /// <param name="output">Receives what the server gets.</param>
    /// <exception cref="DisplayException">This is not a sequence of X requests.</exception>
    public void Filter(ReadOnlySpan<byte> input, IBufferWriter<byte> output)
    {
        while (!input.IsEmpty)
        {
            if (_rest > 0)
            {
                int count = (int)Math.Min(_rest, input.Length);
                if (!_isDropping)
                {
                    output.Write(input[..count]);
                }
                _rest -= count;
                input = input[count..];
                continue;
            }
            if (_headLength == 0 && HarmlessIn(input) is > 0 and { } harmless)
            {
                output.Write(input[..harmless]);
                input = input[harmless..];
                continue;
            }

            // Most requests begin well before the end of the chunk, and are read where they are.
            bool isHere = _headLength == 0 && input.Length >= HeadBytes;
            ReadOnlySpan<byte> head = isHere ? input : Gather(ref input);
            if (LengthOf(head) is not { } length || head.Length < Math.Min(length, HeadBytes))
            {
                return; // the rest of the head comes with the next chunk
            }
            int headBytes = (int)Math.Min(length, HeadBytes);
            _rest = length - headBytes;
            Decide(head[..headBytes], length, output);
            if (isHere)
            {
                input = input[headBytes..];
            }
            else
            {
                _headLength = 0;
            }
        }
    }

    // The length of the complete requests at the start of a chunk that pass unchanged. Most do, and they are copied together.
    private int HarmlessIn(ReadOnlySpan<byte> input)
    {
        int at = 0;
        while (input.Length - at >= UnitBytes)
        {
            byte opcode = input[at];
            int length = _order.Read16(input[(at + 2)..]) * UnitBytes;
            if (length == 0 || length > input.Length - at || opcode >= CoreRules.Count || SpecialRequests.Concerns(opcode)
                || !IsHarmless(CoreRules.ByOpcode[opcode], input.Slice(at, length)))
            {
                break;
            }
            at += length;
        }
        return at;
    }

    private bool IsHarmless(RequestRule rule, ReadOnlySpan<byte> request)
    {
        if (rule.Verdict != Verdict.Pass)
        {
            return false;
        }
        foreach (IdField field in rule.Ids)
        {
            if (field.Offset + 4 <= request.Length && !IsAllowed(_order.Read32(request[field.Offset..]), field.Owner))
            {
                return false;
            }
        }
        return true;
    }

    private bool IsAllowed(uint id, Owner owner) => id == 0 || _own.Has(id) || (owner == Owner.TaskOrRoot && _facts.Roots.Contains(id));

    // Consumes the next request's bytes from the chunk: first its length, then its head.
    private ReadOnlySpan<byte> Gather(ref ReadOnlySpan<byte> input)
    {
        while (!input.IsEmpty)
        {
            long forLength = _headLength < UnitBytes ? UnitBytes : 2 * UnitBytes;
            long wanted = Math.Min(HeadBytes, LengthOf(_head.AsSpan(0, _headLength)) ?? forLength);
            int count = (int)Math.Min(wanted - _headLength, input.Length);
            if (count == 0)
            {
                break;
            }
            input[..count].CopyTo(_head.AsSpan(_headLength));
            _headLength += count;
            input = input[count..];
        }
        return _head.AsSpan(0, _headLength);
    }

    // Null if more bytes are needed. A length of 0 means that the next four bytes hold it, once the program has enabled BIG-REQUESTS.
    private long? LengthOf(ReadOnlySpan<byte> head)
    {
        if (head.Length < UnitBytes)
        {
            return null;
        }
        int units = _order.Read16(head[2..]);
        if (units > 0)
        {
            return (long)units * UnitBytes;
        }
        if (!_hasLongRequests)
        {
            throw new DisplayException("the program sent a request without a length; its connection is closed");
        }
        if (head.Length < 2 * UnitBytes)
        {
            return null;
        }
        long longUnits = _order.Read32(head[UnitBytes..]);
        return longUnits >= 2
            ? longUnits * UnitBytes
            : throw new DisplayException("the program sent a request that is shorter than its header; its connection is closed");
    }

    private void Decide(ReadOnlySpan<byte> head, long length, IBufferWriter<byte> output)
    {
        // Space for the value that a new window may get.
        Span<byte> copy = output.GetSpan(HeadBytes + UnitBytes);
        head.CopyTo(copy);
        var request = new RequestHead(copy, head.Length, length, _order);
        RequestRule rule = RuleFor(request);
        Verdict verdict = rule.Verdict;
        if (verdict == Verdict.Pass)
        {
            foreach (IdField field in rule.Ids)
            {
                Check(ref request, field);
            }
            verdict = _special.Check(ref request, _extensions[request.Opcode]);
        }
        _isDropping = verdict != Verdict.Pass;
        if (_isDropping)
        {
            copy[0] = verdict == Verdict.Refuse ? GetGeometry : NoOperation;
            copy[1] = 0;
            _order.Write16(copy[2..], 1);
            output.Advance(UnitBytes);
            return;
        }
        if (_extensions[request.Opcode] == ExtensionRules.BigRequests && length == UnitBytes)
        {
            _hasLongRequests = true;
        }
        output.Advance(request.HeadLength);
    }

    private RequestRule RuleFor(RequestHead request) =>
        request.Opcode < CoreRules.Count ? CoreRules.ByOpcode[request.Opcode]
        : _extensions[request.Opcode] is { } extension ? ExtensionRules.For(extension, request.Data)
        : RequestRule.Refuse;

    private void Check(ref RequestHead request, IdField field)
    {
        if (request.Has(field.Offset) && !IsAllowed(request[field.Offset], field.Owner))
        {
            request[field.Offset] = 0;
        }
    }
}
