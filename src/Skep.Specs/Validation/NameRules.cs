using Docker.Swarmkit.V1;

namespace Skep.Specs.Validation;

/// <summary>Validates names (source: moby/swarmkit manager/controlapi/common.go).</summary>
internal static class NameRules
{
    private const string Field = "annotations.name";

    /// <summary>For services and networks: a DNS label, which may also contain underscores.</summary>
    public static void CheckDnsName(string? name, SpecErrors errors)
    {
        if (!errors.AddIf(name is null or "", Field, "meta: name must be provided"))
        {
            errors.AddIf(!HasOnly(name!, "-_"), Field, "name must be valid as a DNS name component");
            errors.AddIf(name!.Length > 63, Field, "name must be 63 characters or fewer");
        }
    }

    /// <summary>For secrets and configs: a file name, which may contain dots.</summary>
    public static void CheckFileName(string? name, SpecErrors errors)
    {
        if (!errors.AddIf(name is null or "", Field, "name must be provided") && (name!.Length > 64 || !HasOnly(name, "-_.")))
        {
            errors.Add(
                Field, "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]");
        }
    }

    private static bool HasOnly(string name, string inner) => char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || inner.Contains(c));
}
