using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Specs.Notations;

namespace Skep.Compose.Translation;

/// <summary>
/// A value of the model, which may be absent. It records which of its keys were read, so that <see cref="Unread"/> finds every key that the
/// translation left out. A value of the wrong form is reported, and then counts as absent.
/// </summary>
internal sealed class Setting
{
    private readonly ComposeNode? _node;
    private readonly Setting? _parent;
    private readonly Problems _problems;
    private readonly bool _isNamedByUser;
    private Dictionary<string, Setting>? _read;
    private List<Setting>? _items;
    private bool _isSettled;

    public Setting(MapNode root, Problems problems) => (_node, _problems, At, Key) = (root, problems, root.At, "");

    private Setting(Setting parent, string key, ComposeNode? node, bool isNamedByUser = false)
    {
        (_parent, _problems, _isNamedByUser, Key) = (parent, parent._problems, isNamedByUser, key);
        _node = node is ScalarNode { Kind: ScalarKind.Null } ? null : node;
        At = node?.At ?? parent.At;
    }

    /// <summary>Its line; that of the enclosing value if it is absent.</summary>
    public Location At { get; }

    /// <summary>Its key in the enclosing mapping; empty for an item of a list.</summary>
    public string Key { get; }

    /// <summary>Its keys from the root, with <c>*</c> for a name that the user chose: <c>services.*.ports.target</c>.</summary>
    public string Pattern => Join(_parent?.Pattern, _isNamedByUser ? "*" : Key);

    public bool Exists => _node is not null;

    public bool IsMapping => _node is MapNode;

    /// <summary>Whether it requests anything: it is not absent, false or empty.</summary>
    public bool IsSet => _node is not (null or ScalarNode { Text: "" } or ScalarNode { Kind: ScalarKind.Boolean, Text: "false" }
        or ListNode { Items.Count: 0 } or MapNode { Entries.Count: 0 });

    public string? Text => (_node as ScalarNode)?.Text;

    /// <summary>What a path was relative to.</summary>
    public PathBase Base => (_node as ScalarNode)?.Base ?? PathBase.None;

    public bool? Flag => Parse<bool?>(static text => Scalars.ParseBoolean(text));

    public long? Integer => Parse<long?>(static text => Scalars.ParseInteger(text));

    public ulong? Count => Parse<ulong?>(static text => Scalars.ParseCount(text));

    /// <summary>A number of bytes, or -1 for no limit.</summary>
    public long? Size => Parse<long?>(static text => text == "-1" ? -1 : ResourceSyntax.ParseSize(text));

    public decimal? Number => Parse<decimal?>(static text =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) && number is >= 0 and <= 1_000_000
            ? number
            : throw new NotationException(UserText.Short(text), "expected a number from 0 to 1000000, such as 0.5"));

    public Duration? Duration => Parse(Scalars.ParseDuration);

    /// <summary>Permission bits. The model has them as a number, or as a text in octal.</summary>
    public uint? Mode => Parse<uint?>(text =>
        (_node is ScalarNode { Kind: ScalarKind.Number }
            ? uint.TryParse(text, CultureInfo.InvariantCulture, out uint mode) && mode <= 0xFFF
            : Octal.TryParse(text, out mode))
            ? mode
            : throw new NotationException(UserText.Short(text), "expected an octal mode, such as 0440"));

    /// <summary>The items of a list. Any other value is its own only item.</summary>
    public IReadOnlyList<Setting> Items => _items ??= _node switch
    {
        null => [],
        ListNode list => [.. list.Items.Select(item => new Setting(this, "", item))],
        _ => [this],
    };

    public IEnumerable<string> Texts => Items.Select(static item => item.Text ?? "");

    /// <summary>The entries of a mapping whose keys the user chooses, sorted by key.</summary>
    public IReadOnlyList<Setting> Entries => _node is MapNode map
        ? [.. map.Entries.Keys.Order(StringComparer.Ordinal).Select(key => Read(key, isNamedByUser: true))]
        : [];

    public Dictionary<string, string> Pairs => Entries.ToDictionary(static entry => entry.Key, static entry => entry.Text ?? "");

    private string Path => Join(_parent?.Path, UserText.Short(Key));

    /// <summary>Reads a key. The caller must honor or report its value.</summary>
    public Setting this[string key] => Read(key, isNamedByUser: false);

    public T? Choice<T>()
        where T : struct, System.Enum => Parse<T?>(static text => WireNames.TryParse(text, out T value)
            ? value
            : throw new NotationException(
                UserText.Short(text), $"expected {string.Join(" or ", System.Enum.GetValues<T>().Select(Scalars.Keyword))}"));

    /// <summary>Converts a text that is not empty, and reports a <see cref="NotationException"/>.</summary>
    public T? Parse<T>(Func<string, T> parse)
    {
        T? value = default;
        if (Text is { Length: > 0 } text)
        {
            Try(() => value = parse(text));
        }
        return value;
    }

    /// <summary>Reports a <see cref="NotationException"/> as an error of this value, and then returns false.</summary>
    public bool Try(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (NotationException e)
        {
            Error(e.Message);
            return false;
        }
    }

    public void Error(string message) => _problems.Error(At, Join(Path, message, ": "));

    public void Warning(string message) => _problems.Warning(At, Join(Path, message, ": "));

    /// <summary>Marks all keys below this one as read, because a message covers the value as a whole or it has no meaning.</summary>
    public Setting Whole()
    {
        _isSettled = true;
        return this;
    }

    /// <summary>The keys at any depth that were never read, except extensions.</summary>
    public IEnumerable<Setting> Unread() => _isSettled ? [] : _node switch
    {
        ListNode => Items.SelectMany(static item => item.Unread()),
        MapNode map => map.Entries.OrderBy(static entry => entry.Key, StringComparer.Ordinal).SelectMany(entry =>
            _read?.GetValueOrDefault(entry.Key)?.Unread()
            ?? (entry.Key.StartsWith("x-", StringComparison.Ordinal) ? [] : [new Setting(this, entry.Key, entry.Value)])),
        _ => [],
    };

    private static string Join(string? first, string second, string separator = ".") =>
        string.IsNullOrEmpty(first) || second.Length == 0 ? first + second : first + separator + second;

    private Setting Read(string key, bool isNamedByUser)
    {
        _read ??= [];
        if (!_read.TryGetValue(key, out Setting? child))
        {
            _read[key] = child = new(this, key, (_node as MapNode)?[key], isNamedByUser);
        }
        return child;
    }
}
