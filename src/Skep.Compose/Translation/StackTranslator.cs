using System.Net;
using Docker.Swarmkit.V1;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Specs;
using Skep.Specs.Validation;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>
/// Converts a compose project to the objects of a stack, with the names and labels of <c>docker stack deploy</c>. Every key is honored or
/// reported, and equal input gives equal output.
/// </summary>
public static class StackTranslator
{
    // More than a manager accepts. It bounds the memory for a small file that repeats large values.
    private const int MaxServiceBytes = 4 * 1024 * 1024;

    // The reader has applied these.
    private static readonly string[] ReadAtRoot = ["name", "version", "include"];
    private static readonly string[] ReadInService = ["env_file", "label_file", "extends", "profiles"];

    /// <summary>Returns the stack, or null if there are errors. It does not throw on bad input.</summary>
    /// <param name="builds">Receives the images to build, in order. Null if the caller builds nothing.</param>
    /// <param name="directories">Null if the caller can neither bind nor copy a project's directories.</param>
    public static StackSpec? Translate(
        ComposeProject project, IComposeFiles files, Problems problems, List<ImageBuild>? builds = null, DirectoryFacts? directories = null)
    {
        var stack = new StackDraft(project, files, problems);
        Array.ForEach(ReadAtRoot, key => stack.Root[key].Whole());
        foreach (Setting keys in stack.Root["services"].Entries)
        {
            Array.ForEach(ReadInService, key => keys[key].Whole());
            ServiceDraft service = stack.Services[keys.Key] = new(stack, keys);
            stack.Declare(ServiceDraft.Kind, service.Name, keys);
            stack.Spec.Services.Add(service.Result);
        }
        if (stack.Services.Count == 0)
        {
            stack.Root.Error(project.InactiveServices.Count > 0
                ? "no service is active; select a profile"
                : "the file has no services; declare at least one under services");
        }
        stack.Spec.InactiveServices.Add(project.InactiveServices.Select(stack.ServiceNameOf).Order(StringComparer.Ordinal));
        stack.Spec.HasComposeDefaults = !stack.Services.Values.Any(static service => service["deploy"].Exists);

        var networks = new NetworkKeys(stack);
        var data = new DataObjects(stack);
        var binds = new RelativeBinds(stack, data);
        var mounts = new MountKeys(stack, binds);
        long serviceBytes = 0;
        if (directories is not null)
        {
            binds.Decide(directories);
        }

        // A service's mode depends on the services that wait for it.
        foreach (ServiceDraft service in stack.Services.Values)
        {
            DependencyKeys.Apply(service);
        }
        foreach (ServiceDraft service in stack.Services.Values)
        {
            LabelKeys.Apply(service);
            ImageKeys.Apply(service, builds is not null);
            ContainerKeys.Apply(service);
            HostKeys.Apply(service);
            ResourceKeys.Apply(service);
            ModeKeys.Apply(service);
            DeployKeys.Apply(service);
            networks.Attach(service);
            PortKeys.Apply(service);
            data.Attach(service);
            mounts.Apply(service);
            if ((serviceBytes += service.Spec.CalculateSize()) > MaxServiceBytes)
            {
                service.Keys.Error($"the services exceed {AmountText.Size(MaxServiceBytes)} in total; split the stack");
                return null;
            }
        }
        builds?.AddRange(BuildKeys.Of(stack));
        AliasKeys.Apply(stack);
        BackupKeys.Apply(stack);
        PackageKeys.Apply(stack);
        ValueReferences.Apply(stack, data);
        binds.ConstrainSharers();
        binds.ReportNestedVolumes();
        UnsupportedKeys.Report(stack.Root);

        // After an error, objects are incomplete, and their validation would repeat it in other words.
        if (!problems.HasErrors)
        {
            Validate(stack);
        }
        return problems.HasErrors ? null : stack.Spec;
    }

    /// <summary>Whether the translation needs <see cref="DirectoryFacts"/>.</summary>
    public static bool HasRelativeBinds(ComposeProject project) => ProjectDirectories.RelativeMounts(new(project.Root, new())).Any();

    private static void Validate(StackDraft stack)
    {
        foreach (NetworkSpec network in stack.Spec.Networks)
        {
            stack.Report(NetworkKeys.Kind, network.Annotations, NetworkRules.Check(network));
        }
        foreach (SecretSpec secret in stack.Spec.Secrets)
        {
            stack.Report(DataObjects.Secret, secret.Annotations, FileRules.Check(secret));
        }
        foreach (ConfigSpec config in stack.Spec.Configs)
        {
            stack.Report(DataObjects.Config, config.Annotations, FileRules.Check(config));
        }
        List<ServiceSpec> specs = [.. stack.Services.Values.Select(static service => service.Spec)];
        foreach (ServiceDraft service in stack.Services.Values)
        {
            SpecErrors errors = ServiceRules.Check(service.Spec);
            AttachmentRules.Check(service.Spec, stored: null, static _ => null, errors);
            FixedAddresses.Check(service.Spec, stored: null, FindNetwork, (network, ip) => FindEarlier(service, network, ip), errors);
            SharedNetworkRules.CheckOwner(service.Spec, name => specs.Find(spec => spec.Annotations.Name == name), errors);
            stack.Report(ServiceDraft.Kind, service.Spec.Annotations, errors);
        }

        string? FindEarlier(ServiceDraft service, string network, IPAddress address) => specs.TakeWhile(spec => spec != service.Spec)
            .Where(spec => FixedAddresses.Has(spec, network, address)).Select(static spec => $"service {spec.Annotations.Name}")
            .FirstOrDefault();

        Network? FindNetwork(string name) =>
            stack.Spec.Networks.FirstOrDefault(n => n.Annotations.Name == name) is { } spec ? new() { Id = name, Spec = spec } : null;
    }
}
