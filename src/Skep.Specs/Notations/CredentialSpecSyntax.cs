using CredentialSpec = Docker.Swarmkit.V1.Privileges.Types.CredentialSpec;

namespace Skep.Specs.Notations;

/// <summary>
/// The managed service account of a Windows container: <c>config://NAME</c>, <c>file://NAME</c> or <c>registry://NAME</c>.
/// </summary>
public static class CredentialSpecSyntax
{
    /// <summary>Parses a credential spec; null for an empty text. The caller replaces the name of a config with its ID.</summary>
    public static CredentialSpec? Parse(string text) => text.Split("://", 2) switch
    {
        [""] => null,
        ["file", { Length: > 0 } file] => new() { File = file },
        ["registry", { Length: > 0 } key] => new() { Registry = key },
        ["config", { Length: > 0 } name] => new() { Config = name },
        _ => throw new NotationException(text, "expected config://NAME, file://NAME or registry://NAME"),
    };

    public static string Format(CredentialSpec? spec) => spec switch
    {
        { File.Length: > 0 } => $"file://{spec.File}",
        { Registry.Length: > 0 } => $"registry://{spec.Registry}",
        { Config.Length: > 0 } => $"config://{spec.Config}",
        _ => "",
    };
}
