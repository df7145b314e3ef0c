using System.Collections.Generic;

namespace Skep.Kafka.Generator;

/// <summary>Versions of an API, such as <c>5+</c>, <c>-4</c> or <c>8-10</c>.</summary>
internal sealed class VersionRange
{
    public const int Last = short.MaxValue;
    public static readonly VersionRange All = new(0, Last);
    public static readonly VersionRange None = new(Last, 0);

    public VersionRange(int from, int to) => (From, To) = (from, to);

    public int From { get; }

    public int To { get; }

    public bool IsAll => From == 0 && To == Last;

    public bool IsNone => From > To;
}

/// <summary>A field of a message.</summary>
internal sealed class Field
{
    public string Name { get; set; } = "";

    /// <summary>A type of the protocol, such as i32; null for a structure.</summary>
    public string? Primitive { get; set; }

    /// <summary>The structure's class; null for a primitive type.</summary>
    public Structure? Structure { get; set; }

    public bool IsArray { get; set; }

    /// <summary>The versions in which the value may be null.</summary>
    public VersionRange Nullable { get; set; } = VersionRange.None;

    /// <summary>The versions that have the field.</summary>
    public VersionRange Versions { get; set; } = VersionRange.All;

    /// <summary>The number of a tagged field; -1 for an ordinary one.</summary>
    public int Tag { get; set; } = -1;

    /// <summary>What an absent field means, if not 0 or empty.</summary>
    public string? Default { get; set; }
}

/// <summary>A group of fields that becomes a class.</summary>
internal sealed class Structure
{
    public Structure(string name) => Name = name;

    public string Name { get; }

    public List<Field> Fields { get; } = new();
}

/// <summary>One API of the protocol.</summary>
internal sealed class Api
{
    public int Key { get; set; }

    public string Name { get; set; } = "";

    public int From { get; set; }

    public int To { get; set; }

    /// <summary>The first flexible version, with tagged fields and compact lengths.</summary>
    public int Flexible { get; set; } = VersionRange.Last;

    public Structure Request { get; set; } = new("");

    public Structure Response { get; set; } = new("");
}
