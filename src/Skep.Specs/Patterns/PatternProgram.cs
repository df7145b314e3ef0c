using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Skep.Specs.Patterns;

/// <summary>A state of the NFA. With neither a character nor an anchor, it continues at both of its successors.</summary>
/// <param name="Character">Matches the characters that it consumes.</param>
internal readonly record struct Instruction(int Next, int Other = 0, Regex? Character = null, AnchorKind? Anchor = null);

/// <summary>A regular expression as a nondeterministic automaton (Thompson's construction). .NET decides what a class contains.</summary>
internal sealed class PatternProgram
{
    /// <summary>The instruction that a match reaches.</summary>
    public const int Accept = 0;

    private const int MaxNodes = 10_000;

    private readonly List<Instruction> _instructions = [default];
    private readonly Dictionary<string, Regex> _characters = [];
    private readonly RegexOptions _options;
    private int _nodes;

    /// <exception cref="NotSupportedException">It is too large once its repetitions are written out.</exception>
    public PatternProgram(PatternNode pattern, RegexOptions options)
    {
        _options = options;
        Entry = Compile(pattern, Accept);
    }

    public int Entry { get; }

    public int Length => _instructions.Count;

    public Instruction this[int index] => _instructions[index];

    // Returns the first instruction of a node that is followed by `next`.
    private int Compile(PatternNode node, int next)
    {
        _nodes++;
        return node switch
        {
            _ when _nodes > MaxNodes => throw new NotSupportedException($"it repeats too much: more than {MaxNodes} elements"),
            OneCharacter one => Add(new(next, Character: CharacterOf(one.Text))),
            Anchor anchor => Add(new(next, Anchor: anchor.Kind)),
            Sequence sequence => sequence.Items.Reverse().Aggregate(next, (rest, item) => Compile(item, rest)),
            Alternation choice => choice.Options.Select(option => Compile(option, next)).Aggregate((a, b) => Add(new(a, b))),
            Repetition repetition => CompileRepetition(repetition, next),
            _ => throw new UnreachableException(),
        };
    }

    private int CompileRepetition(Repetition repetition, int next)
    {
        int entry = next;
        if (repetition.Max is null)
        {
            entry = Add(default);
            int body = Compile(repetition.Item, entry);
            _instructions[entry] = new(body, next);
        }
        for (int optional = repetition.Min; optional < repetition.Max; optional++)
        {
            entry = Add(new(Compile(repetition.Item, entry), next));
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

    private Regex CharacterOf(string text)
    {
        if (!_characters.TryGetValue(text, out Regex? character))
        {
            _characters[text] = character = new(text, _options);
        }
        return character;
    }
}
