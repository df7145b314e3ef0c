using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>A state of the NFA. With neither a character nor an anchor, it continues at both successors, and prefers the first.</summary>
/// <param name="Character">The characters that it consumes.</param>
/// <param name="Slot">Where it records the position: 2N at the start of group N, and 2N + 1 at its end.</param>
internal readonly record struct Instruction(
    int Next, int Other = 0, CharacterSet? Character = null, AnchorKind? Anchor = null, int? Slot = null);

/// <summary>A regular expression as a nondeterministic automaton (Thompson's construction).</summary>
internal sealed class PatternProgram
{
    /// <summary>The instruction that a match reaches.</summary>
    public const int Accept = 0;

    public const int MaxSize = 10_000;

    private readonly List<Instruction> _instructions = [default];
    private readonly Dictionary<OneCharacter, CharacterSet> _characters = [];
    private readonly Dictionary<string, int> _groupNumbers = [];
    private readonly RegexOptions _options;

    /// <exception cref="NotSupportedException">It is too large once its repetitions are written out.</exception>
    public PatternProgram(PatternNode pattern, RegexOptions options)
    {
        _options = options;
        Entry = Compile(pattern, Accept);
        _instructions.TrimExcess();
    }

    public int Entry { get; }

    public int Length => _instructions.Count;

    /// <summary>The number of the pattern's elements, once its repetitions are written out.</summary>
    public int Size { get; private set; }

    public int SlotCount { get; private set; }

    public Instruction this[int index] => _instructions[index];

    /// <summary>The number of the first group with a name; null if there is none.</summary>
    public int? NumberOf(string name) => _groupNumbers.TryGetValue(name, out int number) ? number : null;

    private static Instruction ChoiceOf(Repetition repetition, int again, int next) =>
        repetition.IsLazy ? new(next, again) : new(again, next);

    // Returns the first instruction of a node that is followed by `next`.
    private int Compile(PatternNode node, int next)
    {
        Size++;
        return node switch
        {
            _ when Size > MaxSize => throw new NotSupportedException($"it repeats too much: more than {MaxSize} elements"),
            OneCharacter one => Add(new(next, Character: CharacterOf(one))),
            Anchor anchor => Add(new(next, Anchor: anchor.Kind)),
            Sequence sequence => sequence.Items.Reverse().Aggregate(next, (rest, item) => Compile(item, rest)),
            Alternation choice => choice.Options.Select(option => Compile(option, next)).Aggregate((a, b) => Add(new(a, b))),
            Repetition repetition => CompileRepetition(repetition, next),
            CaptureGroup group => CompileGroup(group, next),
            _ => throw new UnreachableException(),
        };
    }

    private int CompileGroup(CaptureGroup group, int next)
    {
        SlotCount = Math.Max(SlotCount, 2 * (group.Number + 1));
        _groupNumbers[group.Name] = Math.Min(group.Number, NumberOf(group.Name) ?? group.Number);
        int end = Add(new(next, next, Slot: (2 * group.Number) + 1));
        int content = Compile(group.Item, end);
        return Add(new(content, content, Slot: 2 * group.Number));
    }

    private int CompileRepetition(Repetition repetition, int next)
    {
        int entry = next;
        if (repetition.Max is null)
        {
            entry = Add(default);
            int body = Compile(repetition.Item, entry);
            _instructions[entry] = ChoiceOf(repetition, body, next);
        }
        for (int optional = repetition.Min; optional < repetition.Max; optional++)
        {
            entry = Add(ChoiceOf(repetition, Compile(repetition.Item, entry), next));
        }
        for (int required = 0; required < repetition.Min; required++)
        {
            entry = Compile(repetition.Item, entry);
        }
        return entry;
    }

    private int Add(Instruction instruction)
    {
        _instructions.Add(instruction);
        return _instructions.Count - 1;
    }

    private CharacterSet CharacterOf(OneCharacter one)
    {
        if (!_characters.TryGetValue(one, out CharacterSet? character))
        {
            _characters[one] = character = new(one.Text, _options | one.Options);
        }
        return character;
    }
}
