using System.Collections.Frozen;

namespace Skep.Display.Filter;

/// <summary>What the filter needs to know about the user's X server. It is queried once, on a connection of its own.</summary>
public sealed record ServerFacts
{
    /// <summary>The root windows.</summary>
    public required IReadOnlyList<uint> Roots { get; init; }

    /// <summary>The major opcode of each extension that programs may use.</summary>
    public required FrozenDictionary<string, byte> Extensions { get; init; }

    /// <summary>
    /// Whether each window has a picture of its own, as with today's desktops. Without that, the picture of a window shows what covers it.
    /// </summary>
    public bool HasCompositor { get; init; }

    /// <summary>A window that is never mapped. A keyboard grab for it fails.</summary>
    public uint HiddenWindow { get; init; }

    /// <summary>The atom <c>WM_PROTOCOLS</c>, by which windows are told to close.</summary>
    public uint WmProtocols { get; init; }

    /// <summary>The atom of a property that no window has.</summary>
    public uint NoProperty { get; init; }

    /// <summary>The atoms of <see cref="KnownAtoms.Readable"/>.</summary>
    public FrozenSet<uint> Readable { get; init; } = [];

    /// <summary>The atoms of <see cref="KnownAtoms.Messages"/>.</summary>
    public FrozenSet<uint> Messages { get; init; } = [];

    /// <summary>The atoms of the selections that programs may own: the clipboard's, and <see cref="KnownAtoms.Selections"/>.</summary>
    public FrozenSet<uint> Selections { get; init; } = [];

    /// <summary>The atoms of the clipboard's selections, each with its substitute; empty if the clipboard is shared.</summary>
    public FrozenDictionary<uint, uint> ClipboardSubstitutes { get; init; } = FrozenDictionary<uint, uint>.Empty;

    /// <summary>Returns a black pixmap that is at least as wide and high as given.</summary>
    public Func<int, int, uint> BlackPixmap { get; init; } = static (_, _) => 0;

    /// <summary>Whether a window of this task has the keyboard; asked when a program grabs it.</summary>
    public Func<bool> HasKeyboard { get; init; } = static () => false;
}
