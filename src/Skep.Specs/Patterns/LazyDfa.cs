using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>
/// Matches in bounded time and memory, as RE2 does: it builds the states of a DFA as the text reaches them, and discards them when its
/// cache is full. Both of .NET's engines can allocate gigabytes for one line between two checks of their timeout. Not thread-safe.
/// </summary>
internal sealed class LazyDfa
{
    private const int AsciiChars = 128;
    private const int MaxCacheBytes = 4 << 20;
    private const int StateBytes = (AsciiChars * sizeof(long)) + 256;
    private const int TransitionBytes = 32;

    // A fraction of a second.
    private const int MaxStepsPerText = 5_000_000;

    private static readonly State Matched = new([], Before.Start);

    private readonly PatternProgram _program;
    private readonly Dictionary<string, State> _states = [];
    private readonly Stack<int> _pending = [];
    private readonly bool[] _isVisited;
    private State _start = new([], Before.Start);
    private int _cacheBytes;
    private int _steps;

    public LazyDfa(PatternProgram program) => (_program, _isVisited) = (program, new bool[program.Length]);

    // What precedes a position in the text.
    private enum Before
    {
        Start,
        WordCharacter,
        OtherCharacter,
    }

    /// <summary>Whether the pattern occurs in a text.</summary>
    /// <exception cref="RegexMatchTimeoutException">It takes too many steps.</exception>
    public bool IsMatch(ReadOnlySpan<char> text)
    {
        _steps = 0;
        State state = _start;
        foreach (char next in text)
        {
            state = (next < AsciiChars ? state.Ascii[next] : state.Others.GetValueOrDefault(next)) ?? AddTransition(state, next);
            if (state == Matched)
            {
                return true;
            }
        }
        return state.MatchesAtEnd ??= Advance(state, next: null) is null;
    }

    private State AddTransition(State from, char next)
    {
        if (_cacheBytes > MaxCacheBytes)
        {
            _states.Clear();
            (_start, _cacheBytes) = (new([], Before.Start), 0);
        }
        Before before = CharacterSet.IsWord(next) ? Before.WordCharacter : Before.OtherCharacter;
        State to = Advance(from, next) is { } live ? StateOf(live, before) : Matched;
        if (next < AsciiChars)
        {
            from.Ascii[next] = to;
        }
        else
        {
            from.Others[next] = to;
            _cacheBytes += TransitionBytes;
        }
        return to;
    }

    private State StateOf(List<int> live, Before before)
    {
        int[] instructions = [.. live.Order().Distinct()];
        string key = $"{before}{MemoryMarshal.Cast<int, char>(instructions)}";
        if (!_states.TryGetValue(key, out State? state))
        {
            _states[key] = state = new(instructions, before);
            _cacheBytes += StateBytes + (2 * sizeof(int) * instructions.Length);
            _steps += AsciiChars;
        }
        return state;
    }

    // Returns the instructions after the next character, or null if a match ends before it. A match may also start there.
    private List<int>? Advance(State state, char? next)
    {
        if (_steps > MaxStepsPerText)
        {
            throw new RegexMatchTimeoutException("the pattern takes too many steps");
        }
        bool isBoundary = (state.Before == Before.WordCharacter) != CharacterSet.IsWord(next);
        List<int> live = [];
        Array.Clear(_isVisited);
        _pending.Clear();
        Visit(_program.Entry);
        Array.ForEach(state.Instructions, Visit);
        while (_pending.TryPop(out int index))
        {
            _steps++;
            Instruction instruction = _program[index];
            switch (instruction)
            {
                case var _ when index == PatternProgram.Accept:
                    return null;
                case { Character: { } character } when next is { } one && character.Contains(one):
                    live.Add(instruction.Next);
                    break;
                case { Anchor: { } anchor } when Holds(anchor):
                    Visit(instruction.Next);
                    break;
                case { Character: null, Anchor: null }:
                    Visit(instruction.Next);
                    Visit(instruction.Other);
                    break;
            }
        }
        return live;

        bool Holds(AnchorKind anchor) => anchor switch
        {
            AnchorKind.Start => state.Before == Before.Start,
            AnchorKind.End => next is null,
            AnchorKind.WordBoundary => isBoundary,
            _ => !isBoundary,
        };
    }

    private void Visit(int index)
    {
        if (!_isVisited[index])
        {
            _isVisited[index] = true;
            _pending.Push(index);
        }
    }

    private sealed class State(int[] instructions, Before before)
    {
        public int[] Instructions => instructions;

        public Before Before => before;

        public State?[] Ascii { get; } = new State?[AsciiChars];

        public Dictionary<char, State> Others { get; } = [];

        public bool? MatchesAtEnd { get; set; }
    }
}
