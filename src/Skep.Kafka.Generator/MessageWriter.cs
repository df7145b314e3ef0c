using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Skep.Kafka.Generator;

/// <summary>Writes the classes of one API.</summary>
internal sealed class MessageWriter
{
    private readonly StringBuilder _code = new();
    private readonly Api _api;
    private int _depth;

    private MessageWriter(Api api) => _api = api;

    public static string Of(Api api)
    {
        var writer = new MessageWriter(api);
        writer.Line("// Generated from the schemas.");
        writer.Line("#nullable enable");
        writer.Line("#pragma warning disable CS1591");
        writer.Line("using System;");
        writer.Line("namespace Skep.Kafka;");
        writer.Line();
        writer.Class(api.Request, isRequest: true, isMessage: true);
        writer.Line();
        writer.Class(api.Response, isRequest: false, isMessage: true);
        return writer._code.ToString();
    }

    private void Class(Structure structure, bool isRequest, bool isMessage)
    {
        string role = isMessage ? $", IKafkaMessage<{structure.Name}>" : "";
        string what = !isMessage ? "A part of" : isRequest ? "The request of" : "The response of";
        Line($"/// <summary>{what} {_api.Name}.</summary>");
        Line($"public sealed partial class {structure.Name} : IKafkaStructure{role}");
        Open();
        if (isMessage)
        {
            string flexible = _api.Flexible == VersionRange.Last ? "short.MaxValue" : _api.Flexible.ToString();
            Line("/// <inheritdoc/>");
            Line(isRequest
                ? $"public static KafkaApi Api {{ get; }} = new({_api.Key}, \"{_api.Name}\", {_api.From}, {_api.To}, {flexible});"
                : $"public static KafkaApi Api => {_api.Name}Request.Api;");
            Line();
        }

        foreach (Field field in structure.Fields)
        {
            Line($"public {TypeOf(field)} {field.Name} {{ get; set; }}{InitialOf(field)}");
        }

        Line();
        Read(structure);
        Line();
        Write(structure);
        Close();
        foreach (Field field in structure.Fields.Where(static f => f.Structure is not null))
        {
            Line();
            Class(field.Structure!, isRequest, isMessage: false);
        }
    }

    private void Read(Structure structure)
    {
        Line("/// <summary>Reads the fields that a version has.</summary>");
        Line($"public static {structure.Name} Read(ref KafkaReader reader, short version)");
        Open();
        Line($"bool isFlexible = version >= {FlexibleFrom};");
        Line($"var read = new {structure.Name}();");
        foreach (Field field in structure.Fields.Where(static f => f.Tag < 0))
        {
            If(field.Versions, () => Line($"read.{field.Name} = {ReadOf(field)};"));
        }

        Line("if (isFlexible)");
        Open();
        Line("for (int tags = reader.TagCount(); tags > 0; tags--)");
        Open();
        Line("int end = reader.BeginTag(out int tag);");
        foreach (Field field in structure.Fields.Where(static f => f.Tag >= 0))
        {
            Line($"if (tag == {field.Tag}{And(field.Versions)})");
            Open();
            Line($"read.{field.Name} = {ReadOf(field)};");
            Close();
        }

        Line("reader.EndTag(end);");
        Close();
        Close();
        Line("return read;");
        Close();
    }

    private void Write(Structure structure)
    {
        Line("/// <summary>Writes the fields that a version has.</summary>");
        Line("public void Write(KafkaWriter writer, short version)");
        Open();
        Line($"bool isFlexible = version >= {FlexibleFrom};");
        foreach (Field field in structure.Fields.Where(static f => f.Tag < 0))
        {
            If(field.Versions, () => WriteOf(field));
        }

        Line("if (isFlexible)");
        Open();
        List<Field> tagged = [.. structure.Fields.Where(static f => f.Tag >= 0).OrderBy(static f => f.Tag)];
        if (tagged.Count == 0)
        {
            Line("writer.UnsignedVarint(0);");
        }
        else
        {
            Line("int tags = 0;");
            foreach (Field field in tagged)
            {
                Line($"bool has{field.Name} = {IsSet(field)}{And(field.Versions)};");
                Line($"tags += has{field.Name} ? 1 : 0;");
            }

            Line("writer.UnsignedVarint((uint)tags);");
            foreach (Field field in tagged)
            {
                Line($"if (has{field.Name})");
                Open();
                Line($"writer.BeginTag({field.Tag});");
                WriteOf(field);
                Line("writer.EndTag();");
                Close();
            }
        }

        Close();
        Close();
    }

    private string FlexibleFrom => _api.Flexible == VersionRange.Last ? "short.MaxValue" : _api.Flexible.ToString();

    private static string TypeOf(Field field)
    {
        string one = field.Structure?.Name ?? field.Primitive switch
        {
            "i8" => "sbyte",
            "i16" => "short",
            "u16" => "ushort",
            "i32" => "int",
            "i64" => "long",
            "f64" => "double",
            "bool" => "bool",
            "uuid" => "Guid",
            "str" => "string",
            "bytes" => "ReadOnlyMemory<byte>",
            "recs" => "ReadOnlyMemory<byte>",
            var other => throw new FormatException($"{field.Name}: there is no type '{other}'"),
        };
        bool isNullable = !field.Nullable.IsNone || (field.Structure is not null && !field.IsArray && field.Tag >= 0);
        return one + (field.IsArray ? "[]" : "") + (isNullable ? "?" : "");
    }

    private static string InitialOf(Field field)
    {
        if (field.Default is not null)
        {
            return field.Default == "null" ? "" : $" = {field.Default};";
        }

        return TypeOf(field).EndsWith("?", StringComparison.Ordinal) ? ""
            : field.IsArray ? " = [];"
            : field.Structure is not null ? " = new();"
            : field.Primitive == "str" ? " = \"\";"
            : "";
    }

    private static string IsSet(Field field) => TypeOf(field).EndsWith("?", StringComparison.Ordinal) ? $"{field.Name} is not null"
        : field.IsArray ? $"{field.Name}.Length > 0"
        : field.Primitive == "str" ? $"{field.Name}.Length > 0"
        : field.Primitive == "uuid" ? $"{field.Name} != Guid.Empty"
        : field.Primitive == "bool" ? field.Name
        : $"{field.Name} != {field.Default ?? "0"}";

    private static string ReadOf(Field field)
    {
        string isNullable = field.Nullable.IsNone ? "" : "Nullable";
        if (field.IsArray)
        {
            string item = field.Structure is { } structure
                ? $"static (ref KafkaReader r, short v) => {structure.Name}.Read(ref r, v)"
                : $"static (ref KafkaReader r, short v) => {ReadOne(field.Primitive!, "r", "v >= FLEXIBLE")}";
            return $"reader.{isNullable}Array(isFlexible, version, {item})";
        }

        if (field.Structure is not { } one)
        {
            return ReadOne(field.Primitive!, "reader", "isFlexible", isNullable);
        }

        string read = $"{one.Name}.Read(ref reader, version)";
        return field.Nullable.IsNone ? read : "reader.Byte() < 0 ? null : " + read;
    }

    private static string ReadOne(string primitive, string reader, string isFlexible, string nullable = "") => primitive switch
    {
        "i8" => $"{reader}.Byte()",
        "i16" => $"{reader}.Int16()",
        "u16" => $"(ushort){reader}.Int16()",
        "i32" => $"{reader}.Int32()",
        "i64" => $"{reader}.Int64()",
        "f64" => $"{reader}.Double()",
        "bool" => $"{reader}.Boolean()",
        "uuid" => $"{reader}.Uuid()",
        "str" => $"{reader}.{nullable}Text({isFlexible})",
        _ => $"{reader}.{nullable}Bytes({isFlexible})",
    };

    private void WriteOf(Field field)
    {
        if (field.IsArray)
        {
            (string count, string loop) = field.Nullable.IsNone
                ? ($"{field.Name}.Length", field.Name)
                : ($"{field.Name}?.Length ?? -1", $"{field.Name} ?? []");
            Line($"writer.Count({count}, isFlexible);");
            Line($"foreach ({TypeOf(field).Replace("[]", "").TrimEnd('?')} item in {loop})");
            Open();
            Line(field.Structure is not null ? "item.Write(writer, version);" : WriteOne(field.Primitive!, "item"));
            Close();
        }
        else if (field.Structure is not null && !field.Nullable.IsNone)
        {
            Line($"writer.Byte((sbyte)({field.Name} is null ? -1 : 1));");
            Line($"{field.Name}?.Write(writer, version);");
        }
        else
        {
            string isThere = field.Tag >= 0 ? "!" : "";
            Line(field.Structure is null ? WriteOne(field.Primitive!, field.Name) : $"{field.Name}{isThere}.Write(writer, version);");
        }
    }

    private static string WriteOne(string primitive, string value) => primitive switch
    {
        "i8" => $"writer.Byte({value});",
        "i16" => $"writer.Int16({value});",
        "u16" => $"writer.Int16((short){value});",
        "i32" => $"writer.Int32({value});",
        "i64" => $"writer.Int64({value});",
        "f64" => $"writer.Double({value});",
        "bool" => $"writer.Boolean({value});",
        "uuid" => $"writer.Uuid({value});",
        "str" => $"writer.Text({value}, isFlexible);",
        _ => $"writer.Bytes({value}, isFlexible);",
    };

    private static string And(VersionRange versions) => versions.IsAll ? "" : " && " + Condition(versions);

    private static string Condition(VersionRange versions) => versions.From == 0 ? $"version <= {versions.To}"
        : versions.To == VersionRange.Last ? $"version >= {versions.From}"
        : $"version is >= {versions.From} and <= {versions.To}";

    private void If(VersionRange versions, Action write)
    {
        if (versions.IsAll)
        {
            write();
            return;
        }

        Line($"if ({Condition(versions)})");
        Open();
        write();
        Close();
    }

    private void Open()
    {
        Line("{");
        _depth++;
    }

    private void Close()
    {
        _depth--;
        Line("}");
    }

    private void Line(string text = "") =>
        _code.Append(' ', text.Length == 0 ? 0 : 4 * _depth).Append(text.Replace("FLEXIBLE", FlexibleFrom)).Append('\n');
}
