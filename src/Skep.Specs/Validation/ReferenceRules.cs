using Docker.Swarmkit.V1;

namespace Skep.Specs.Validation;

/// <summary>Validates references to secrets and configs: they must be complete, and have different target files.</summary>
internal static class ReferenceRules
{
    public static void CheckSecrets(IEnumerable<SecretReference> references, SpecErrors errors) => Check(
        "secret", references.Select(static r => (r.SecretId, r.SecretName, r.TargetCase != default, (FileTarget?)r.File)), errors);

    /// <param name="credentialId">The config of the credential spec, which needs a reference with a runtime target; may be empty.</param>
    public static void CheckConfigs(IReadOnlyList<ConfigReference> references, string credentialId, SpecErrors errors)
    {
        Check("config", references.Select(static r => (r.ConfigId, r.ConfigName, r.TargetCase != default, (FileTarget?)r.File)), errors);
        errors.AddIf(
            credentialId.Length > 0 && !references.Any(r => r.Runtime is not null && r.ConfigId == credentialId),
            "privileges.credential_spec.config",
            $"CredentialSpec references config '{credentialId}', but that config isn't in config references with RuntimeTarget");
    }

    private static void Check(string kind, IEnumerable<(string, string, bool, FileTarget?)> references, SpecErrors errors)
    {
        var targets = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (((string id, string name, bool hasTarget, FileTarget? file), SpecErrors at) in errors.Each($"{kind}s", references))
        {
            at.AddIf(id.Length == 0 || name.Length == 0, "", $"malformed {kind} reference");
            at.AddIf(!hasTarget, "", $"malformed {kind} reference, no target provided");
            if (file is not null
                && !at.AddIf(file.Name.Length == 0, "file.name", $"malformed file {kind} reference, invalid target file name provided")
                && !targets.TryAdd(file.Name, name))
            {
                at.Add("file.name", $"{kind} references '{targets[file.Name]}' and '{name}' have a conflicting target: '{file.Name}'");
            }
        }
    }
}
