using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Specs;

/// <summary>Finds the networks, secrets and configs that a service spec refers to.</summary>
public static class SpecReferences
{
#pragma warning disable CS0612 // old clients still set the networks of the service instead of those of its task spec
    public static IEnumerable<NetworkAttachmentConfig> NetworksOf(ServiceSpec? spec) =>
        spec?.Task?.Networks is { Count: > 0 } networks ? networks : spec?.Networks ?? [];

    /// <summary>A copy of a spec without its references to the objects that a plan would create.</summary>
    public static ServiceSpec Without(ServiceSpec spec, PlanRequest plan) => Without(
        WithoutCertificate(spec, plan.Secrets),
        [.. plan.Networks.Select(static n => n.Annotations?.Name).OfType<string>()],
        [.. plan.Secrets.Select(static s => s.Annotations?.Name).OfType<string>()],
        [.. plan.Configs.Select(static c => c.Annotations?.Name).OfType<string>()]);

    /// <summary>A copy of a spec without its references to the objects with these IDs.</summary>
    public static ServiceSpec Without(ServiceSpec spec, HashSet<string> networks, HashSet<string> secrets, HashSet<string> configs)
    {
        ServiceSpec rest = spec.Clone();
        Remove(rest.Networks, n => networks.Contains(n.Target));
        Remove(rest.Task?.Networks, n => networks.Contains(n.Target));
        Remove(rest.Task?.Container?.Secrets, s => secrets.Contains(s.SecretId));
        Remove(rest.Task?.Container?.Configs, c => configs.Contains(c.ConfigId));
        Remove(rest.Task?.ResourceReferences, r => (r.ResourceType == ResourceType.Secret ? secrets : configs).Contains(r.ResourceId));
        if (ProcessRuntime.Of(rest.Task) is { } process
            && (Remove(process.Secrets, s => secrets.Contains(s.SecretId)) | Remove(process.Configs, c => configs.Contains(c.ConfigId))))
        {
            rest.Task!.Generic = ProcessRuntime.Pack(process);
        }
        return rest;
    }
#pragma warning restore CS0612

    /// <summary>Replaces each reference with a name, in the fields for both the name and the ID. The spec is changed in place.</summary>
    /// <param name="nameOf">Gets the type of the object, and its ID or name.</param>
    public static void ReplaceWithNames(ServiceSpec spec, Func<System.Type, string, string> nameOf)
    {
        foreach (NetworkAttachmentConfig attachment in NetworksOf(spec))
        {
            attachment.Target = nameOf(typeof(Network), attachment.Target);
        }
        ProcessSpec? process = ProcessRuntime.Of(spec.Task)?.Clone();
        foreach (SecretReference secret in spec.Task?.Container?.Secrets ?? process?.Secrets ?? [])
        {
            secret.SecretId = secret.SecretName = nameOf(typeof(Secret), secret.SecretId);
        }
        foreach (ConfigReference config in spec.Task?.Container?.Configs ?? process?.Configs ?? [])
        {
            config.ConfigId = config.ConfigName = nameOf(typeof(Config), config.ConfigId);
        }
        if (process is not null)
        {
            spec.Task!.Generic = ProcessRuntime.Pack(process);
        }
        if (spec.Task?.Container?.Privileges?.CredentialSpec is { HasConfig: true } credentials)
        {
            credentials.Config = nameOf(typeof(Config), credentials.Config);
        }
        foreach (ResourceReference reference in (spec.Task?.ResourceReferences ?? []).Where(
            static r => r.ResourceType != ResourceType.Task))
        {
            reference.ResourceId =
                nameOf(reference.ResourceType == ResourceType.Secret ? typeof(Secret) : typeof(Config), reference.ResourceId);
        }
        if (spec.Annotations?.Labels.GetValueOrDefault(SkepLabels.RouteCertificate.Name) is { } certificate)
        {
            spec.Annotations.Labels[SkepLabels.RouteCertificate.Name] = nameOf(typeof(Secret), certificate);
        }
    }

    /// <summary>A spec that does not name one of these secrets as its routes' certificate. It is a copy if it differs.</summary>
    public static ServiceSpec WithoutCertificate(ServiceSpec spec, IEnumerable<SecretSpec> secrets)
    {
        if (CertificateOf(spec) is null || !secrets.Any(secret => HasCertificate(spec, secret.Annotations?.Name)))
        {
            return spec;
        }
        ServiceSpec rest = spec.Clone();
        rest.Annotations.Labels.Remove(SkepLabels.RouteCertificate.Name);
        return rest;
    }

    /// <summary>The name of the secret with the certificate of a spec's routes, in any letter case; null if there is none.</summary>
    public static string? CertificateOf(ServiceSpec? spec) => SkepLabels.Requested(spec)[SkepLabels.RouteCertificate];

    /// <summary>Whether the secret with this name is the certificate of a spec's routes.</summary>
    public static bool HasCertificate(ServiceSpec? spec, string? secret) =>
        CertificateOf(spec)?.Equals(secret, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>A spec's attachments to one network, which it names by ID or by name.</summary>
    public static IEnumerable<NetworkAttachmentConfig> AttachmentsTo(ServiceSpec? spec, Network network) => NetworksOf(spec)
        .Where(a => a.Target == network.Id || a.Target.Equals(network.Spec?.Annotations?.Name, StringComparison.OrdinalIgnoreCase));

    /// <summary>The secrets that a task's container or process mounts.</summary>
    public static IEnumerable<(string Id, string Name)> SecretsOf(TaskSpec? spec) =>
        (spec?.Container?.Secrets ?? ProcessRuntime.Of(spec)?.Secrets ?? []).Select(static s => (s.SecretId, s.SecretName));

    /// <summary>The configs that a task's container or process mounts.</summary>
    public static IEnumerable<(string Id, string Name)> ConfigsOf(TaskSpec? spec) =>
        (spec?.Container?.Configs ?? ProcessRuntime.Of(spec)?.Configs ?? []).Select(static c => (c.ConfigId, c.ConfigName));

    /// <summary>The IDs of the secrets, or of the configs, that a task uses. An ID may occur twice.</summary>
    public static IEnumerable<string> IdsOf(TaskSpec? spec, ResourceType type) =>
        (type == ResourceType.Secret ? SecretsOf(spec) : ConfigsOf(spec)).Select(static r => r.Id)
            .Concat((spec?.ResourceReferences ?? []).Where(r => r.ResourceType == type).Select(static r => r.ResourceId));

    private static bool Remove<T>(RepeatedField<T>? items, Func<T, bool> matches)
    {
        T[] kept = [.. (items ?? []).Where(item => !matches(item))];
        bool changes = kept.Length < items?.Count;
        items?.Clear();
        items?.Add(kept);
        return changes;
    }
}
