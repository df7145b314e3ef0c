using System.Buffers;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>
/// Finds the first match and its groups in bounded time and memory, as Go does for short texts: it tries each instruction at most once
/// at each position. Nothing is kept between two searches.
/// </summary>
internal ref struct Backtracker
{
    // About 10 ms, and a stack of 8 MiB.
    private const int MaxSteps = 1 << 20;

    // One bit each: 4 MiB.
    private const int MaxPairs = 1 << 25;

    private readonly PatternProgram _program;
    private readonly ReadOnlySpan<char> _text;
    private readonly Span<int> _slots;
    private readonly Span<byte> _tried;
    private readonly Span<Choice> _choices;
    private readonly ref int _steps;
    private int _choiceCount;

    private Backtracker(
        PatternProgram program, ReadOnlySpan<char> text, Span<int> slots, Span<byte> tried, Span<Choice> choices, ref int steps)
    {
        _steps = ref steps;
        _program = program;
        _text = text;
        _slots = slots;
        _tried = tried;
        _choices = choices;
    }

    /// <summary>Whether a match starts at a position or after it.</summary>
    /// <param name="slots">Gets the start and the end of each group, or -1. Empty if they are not needed.</param>
    /// <param name="steps">Counts the steps of all searches that share the limit.</param>
    /// <exception cref="RegexMatchTimeoutException">The text is too long for the pattern.</exception>
    public static bool Search(PatternProgram program, ReadOnlySpan<char> text, int start, Span<int> slots, ref int steps)
    {
        long pairs = program.Length * (text.Length + 1L);
        if (pairs > MaxPairs)
        {
            throw TooExpensive();
        }
        int triedBytes = (int)(pairs / 8) + 1;
        byte[] tried = ArrayPool<byte>.Shared.Rent(triedBytes);
        Choice[] choices = ArrayPool<Choice>.Shared.Rent((int)Math.Min(pairs, MaxSteps));
        try
        {
            Array.Clear(tried, 0, triedBytes);
            slots.Fill(-1);
            return new Backtracker(program, text, slots, tried, choices, ref steps).SearchFrom(start);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(tried);
            ArrayPool<Choice>.Shared.Return(choices);
        }
    }

    private static RegexMatchTimeoutException TooExpensive() => new("the pattern takes too many steps");

    // What has failed for one start fails for the later ones too, so they share the record of what was tried.
    private bool SearchFrom(int start)
    {
        for (int position = start; position <= _text.Length; position++)
        {
            Push(new(_program.Entry, position));
            while (_choiceCount > 0)
            {
                _choiceCount--;
                Choice choice = _choices[_choiceCount];
                if (choice.Target < 0)
                {
                    _slots[~choice.Target] = choice.Position;
                }
                else if (Follow(choice.Target, choice.Position))
                {
                    return true;
                }
            }
        }
        return false;
    }

    // Takes the preferred path until it matches or fails, and leaves the other paths on the stack.
    private bool Follow(int index, int position)
    {
        while (index != PatternProgram.Accept)
        {
            if (WasTried(index, position))
            {
                return false;
            }
            MarkTried(index, position);
            Instruction instruction = _program[index];
            switch (instruction)
            {
                case { Character: { } characters } when position < _text.Length && characters.Contains(_text[position]):
                    position++;
                    break;
                case { Anchor: { } anchor } when Holds(anchor, position):
                    break;
                case { Slot: { } slot }:
                    Save(slot, position);
                    break;
                case { Character: null, Anchor: null }:
                    Push(new(instruction.Other, position));
                    break;
                default:
                    return false;
            }
            index = instruction.Next;
        }
        return true;
    }

    private readonly bool WasTried(int index, int position)
    {
        int pair = (position * _program.Length) + index;
        return (_tried[pair >> 3] & (1 << (pair & 7))) != 0;
    }

    private readonly void MarkTried(int index, int position)
    {
        int pair = (position * _program.Length) + index;
        _tried[pair >> 3] |= (byte)(1 << (pair & 7));
        _steps++;
        if (_steps > MaxSteps)
        {
            throw TooExpensive();
        }
    }

    private void Save(int slot, int position)
    {
        if (slot < _slots.Length)
        {
            Push(new(~slot, _slots[slot]));
            _slots[slot] = position;
        }
    }

    private void Push(Choice choice)
    {
        _choices[_choiceCount] = choice;
        _choiceCount++;
    }

    private readonly bool Holds(AnchorKind anchor, int position)
    {
        char? before = position > 0 ? _text[position - 1] : null;
        char? after = position < _text.Length ? _text[position] : null;
        return anchor switch
        {
            AnchorKind.Start => before is null,
            AnchorKind.End => after is null,
            AnchorKind.LineStart => before is null or '\n',
            AnchorKind.LineEnd => after is null or '\n',
            AnchorKind.WordBoundary => CharacterSet.IsWord(before) != CharacterSet.IsWord(after),
            _ => CharacterSet.IsWord(before) == CharacterSet.IsWord(after),
        };
    }

    /// <param name="Target">The instruction at which to continue, or the complement of a slot that gets its old position back.</param>
    private readonly record struct Choice(int Target, int Position);
}
