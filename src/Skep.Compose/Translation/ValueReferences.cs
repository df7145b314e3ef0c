using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;

namespace Skep.Compose.Translation;

/// <summary>Gives each service the secrets with which its node replaces the references to generated values.</summary>
internal static class ValueReferences
{
    private const uint OnlyForRoot = 0b100_000_000;

    public static void Apply(StackDraft stack, DataObjects data)
    {
        stack.Spec.Values.Add(stack.Project.Used.GeneratedValues);
        if (SecretValues.WhyInvalid(stack.Spec.Values) is { } invalid)
        {
            stack.Root["x-skep"]["inputs"].Error(invalid);
            return;
        }
        Dictionary<string, string> secrets = [];
        foreach (ServiceDraft service in stack.Spec.Values.Count > 0 ? stack.Services.Values : Enumerable.Empty<ServiceDraft>())
        {
            ContainerSpec container = service.Container;
            IEnumerable<string> texts = [.. container.Env, .. container.Command, .. container.Args, .. container.Healthcheck?.Test ?? []];
            IEnumerable<string> names = texts.SelectMany(SecretValues.NamesIn).Where(stack.IsGenerated).Distinct();
            foreach (string name in names.Order(StringComparer.Ordinal))
            {
                string secret = secrets[name] = secrets.GetValueOrDefault(name) ?? data.AddValue(name, service.Keys);
                var file = new FileTarget { Name = SecretValues.FilePrefix + name, Uid = "0", Gid = "0", Mode = OnlyForRoot };
                container.Secrets.Add(new SecretReference { SecretId = secret, SecretName = secret, File = file });
                service.Spec.Annotations.Labels[SkepLabels.SecretValues.Name] = "true";
            }
            ReportOtherUses(service);
        }
    }

    private static void ReportOtherUses(ServiceDraft service)
    {
        ServiceSpec rest = service.Spec.Clone();
        ContainerSpec container = rest.Task.Container;
        container.Env.Clear();
        container.Command.Clear();
        container.Args.Clear();
        container.Healthcheck = null;
        if (SecretValues.NamesIn(rest.ToByteArray()).FirstOrDefault(service.Stack.IsGenerated) is { } name)
        {
            service.Keys.Error(
                $"the generated value {name} would appear in the spec; it can be only in environment, command, entrypoint, healthcheck, "
                + "secrets and configs");
        }
    }
}
