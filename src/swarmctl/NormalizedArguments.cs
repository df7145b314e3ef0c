using System.CommandLine;
using Skep.Specs.Notations;
using Swarmctl.Flags;

namespace Swarmctl;

/// <summary>
/// Collects the arguments of a command line. If a flag that is not a list is given several times, only the last one is kept.
/// </summary>
internal sealed class NormalizedArguments
{
    private readonly List<string[]> _words = [];
    private readonly Dictionary<Option, int> _singles = [];

    public static bool TakesValue(Option option) => option.ValueType != typeof(bool) && option.Arity.MaximumNumberOfValues > 0;

    /// <summary>Whether the last argument is a boolean flag without a value.</summary>
    public bool EndsWithSwitch => _words is [.., [['-', '-', _, ..] last]] && !last.Contains('=');

    public void Add(string word) => _words.Add([word]);

    /// <summary>Adds a flag with the value after <c>=</c>; without one, a flag that needs a value takes the next argument.</summary>
    public void Add(Option option, string? value, Queue<string> rest)
    {
        if (TakesValue(option))
        {
            value = value ?? (rest.TryDequeue(out string? next) ? next : throw new UserException($"flag needs an argument: {option.Name}"));
        }
        else if (value is not null)
        {
            value = Settings.Parse(value, option.Name, Scalars.ParseBoolean) ? "true" : "false";
        }
        if (option.Arity.MaximumNumberOfValues <= 1)
        {
            if (_singles.TryGetValue(option, out int earlier))
            {
                _words[earlier] = [];
            }
            _singles[option] = _words.Count;
        }

        // The parser would read "--name=" as a flag without a value.
        _words.Add(value is null ? [option.Name] : value.Length == 0 ? [option.Name, ""] : [$"{option.Name}={value}"]);
    }

    public string[] ToArray() => [.. _words.SelectMany(w => w)];
}
