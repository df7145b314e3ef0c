using System.Globalization;
using Skep.Compose.Model;
using Skep.Compose.Syntax;
using Skep.Specs.Stacks;
using Skep.V1;
using Kind = Skep.V1.GeneratedValue.Types.Kind;
using Type = Skep.V1.PackageInput.Types.Type;

namespace Skep.Compose.Reading;

/// <summary>An entry of <c>x-skep.inputs</c>, as it is written.</summary>
/// <param name="Form">What a user is asked.</param>
/// <param name="Generator">Null unless the leader generates it.</param>
/// <param name="IsFixed">Whether users cannot set it.</param>
internal sealed record DeclaredInput(Location At, PackageInput Form, GeneratedValue? Generator, bool IsFixed)
{
    private const int MaxInputs = 1_000;
    private const int MaxValueLength = 16 * 1024;
    private const int MaxHostLength = 253;
    private const uint DefaultLength = 32, DefaultUsernameLength = 12;

    private static readonly string[] Keys = ["description", "type", "default", "value", "generate", "length", "choices", "min", "max"];

    public string Name => Form.Name;

    /// <summary>The inputs of some files. A later declaration replaces an earlier one.</summary>
    /// <exception cref="FatalException">One is invalid.</exception>
    public static List<DeclaredInput> AllIn(IEnumerable<MapNode> documents)
    {
        Dictionary<string, DeclaredInput> inputs = [];
        foreach (ComposeNode section in documents.Select(static document => document.Get("x-skep").Get("inputs")).OfType<ComposeNode>())
        {
            if (section is not MapNode && !section.IsNull())
            {
                throw new FatalException(section.At, "x-skep.inputs: expected a mapping from the names of variables to their settings");
            }
            foreach ((string name, ComposeNode settings) in section.Pairs())
            {
                inputs[name] = inputs.Count < MaxInputs
                    ? Read(name, settings.Untagged() ?? Nodes.Null(settings.At))
                    : throw new FatalException(settings.At, $"x-skep.inputs: there are more than {MaxInputs:N0}");
            }
        }
        return [.. inputs.Values];
    }

    /// <summary>What a value should have been; null if it is valid.</summary>
    public string? WhatIsExpected(string value)
    {
        if (value.Length > MaxValueLength || value.Contains("{{", StringComparison.Ordinal))
        {
            return $"at most {MaxValueLength} characters, without {{{{";
        }
        if (SecretValues.NamesIn(value).Any())
        {
            return $"no text such as {SecretValues.ReferenceTo("NAME")}, which stands for a generated value";
        }
        if (Generator is not null && !SecretValues.IsValue(value))
        {
            return $"at most {2 * SecretValues.MaxLength} printable ASCII characters";
        }
        if (Form.Choices.Count > 0)
        {
            return Form.Choices.Contains(value) ? null : $"one of {Nodes.Shorten(string.Join(", ", Form.Choices), 300)}";
        }
        return Form.Type switch
        {
            Type.Word when !HasOnly(value, "._~-") => "only letters, digits and . _ ~ -",
            Type.Host when !IsHost(value) => "a host name, such as app.example.com",
            Type.Url when !IsUrl(value) => "a URL that begins with http:// or https://, with spaces and quotes percent-encoded",
            Type.Number when !IsInRange(value) => $"a whole number from {Form.Min}{(Form.HasMax ? $" to {Form.Max}" : "")}",
            _ => null,
        };
    }

    public static bool HasOnly(string value, string punctuation) =>
        value.All(c => char.IsAsciiLetterOrDigit(c) || punctuation.Contains(c, StringComparison.Ordinal));

    private static bool IsHost(string value) => value.Length <= MaxHostLength && HasOnly(value, ".-")
        && value.Split('.').All(static label => label is [not '-', ..] and [.., not '-']);

    private static bool IsUrl(string value) =>
        Uri.TryCreate(value, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" && HasOnly(value, "-._~:/?#[]@!&()*+,;=%");

    private static ulong? NumberIn(string? text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) ? number : null;

    private static DeclaredInput Read(string name, ComposeNode settings)
    {
        if (!SecretValues.IsName(name) || name.StartsWith("COMPOSE_", StringComparison.Ordinal))
        {
            throw Invalid("expected the name of a variable, such as DOMAIN, that does not begin with COMPOSE_");
        }
        if (settings is not MapNode && !settings.IsNull())
        {
            throw Invalid("expected a mapping, such as { default: 3 } or { generate: password }");
        }
        if (settings.Pairs().Select(static pair => pair.Key).Except(Keys).FirstOrDefault() is { } unknown)
        {
            throw Invalid($"unknown key {Nodes.Quote(unknown)}{Nodes.Suggest(unknown, Keys)}");
        }
        string? text = settings.Text("value") ?? settings.Text("default");
        if (((string[])["value", "default", "generate"]).Count(key => settings.Get(key) is not null) > 1)
        {
            throw Invalid("only one of default, value and generate is allowed");
        }

        var form = new PackageInput
        {
            Name = name,
            Description = settings.Text("description") ?? "",
            Type = Choice<Type>("type") ?? Type.Text,
            Choices = { settings.Get("choices").Items().Select(static choice => choice.Text() ?? "") },
            IsGenerated = settings.Get("generate") is not null,
        };
        if (text is not null || settings.Get("default").IsNull())
        {
            form.DefaultValue = text ?? "";
        }
        if (Number("min") is { } min)
        {
            form.Min = min;
        }
        if (Number("max") is { } max)
        {
            form.Max = max;
        }
        GeneratedValue? generator = form.IsGenerated ? Generator(Choice<Kind>("generate") ?? Kind.Password) : null;
        return new(settings.At, form, generator, IsFixed: settings.Get("value") is not null || generator?.Kind == Kind.Instance);

        GeneratedValue Generator(Kind kind)
        {
            uint usual = kind == Kind.Username ? DefaultUsernameLength : DefaultLength;
            ulong length = kind == Kind.Instance ? usual : Number("length") ?? usual;
            return length is > 0 and <= SecretValues.MaxLength
                ? new() { Name = name, Kind = kind, Length = (uint)length }
                : throw Invalid($"length: expected 1 to {SecretValues.MaxLength}");
        }

        ulong? Number(string key) =>
            settings.Get(key) is null ? null : NumberIn(settings.Text(key)) ?? throw Invalid($"{key}: expected a whole number");

        T? Choice<T>(string key)
            where T : struct, Enum
        {
            Dictionary<string, T?> byName =
                Enum.GetValues<T>().ToDictionary(static value => value.ToString().ToLowerInvariant(), static value => (T?)value);
            return settings.Text(key) is not { } written
                ? null
                : byName.GetValueOrDefault(written) ?? throw Invalid($"{key}: expected one of {string.Join(", ", byName.Keys)}");
        }

        FatalException Invalid(string message) => new(settings.At, $"x-skep.inputs.{Nodes.Shorten(name)}: {message}");
    }

    private bool IsInRange(string value) => NumberIn(value) is { } number && number >= Form.Min && (!Form.HasMax || number <= Form.Max);
}
