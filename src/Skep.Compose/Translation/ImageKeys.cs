using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Compose.Translation;

/// <summary>The image of a service: its name, its platform and when it is pulled.</summary>
internal static class ImageKeys
{
    /// <param name="builds">Whether the caller builds the images of services with the key <c>build</c>.</param>
    public static void Apply(ServiceDraft service, bool builds)
    {
        Setting image = service.For("task.container.image", service["image"]), build = service["build"];
        string name = image.Text ?? "";
        if (!image.IsSet && build.Exists)
        {
            name = $"{service.Stack.Project.Name}-{service.Keys.Key}".ToLowerInvariant();
        }
        service.Spec.Annotations.Labels[StackLabels.Image] = name;
        service.Container.Image = ImageReference.TryParse(name, out ImageReference? parsed) && parsed is { Tag: null, Digest: null }
            ? $"{parsed.Familiar}:latest"
            : name;
        if (!builds && build.Whole().Exists && !image.IsSet)
        {
            // An earlier deployment may have pushed it. A registry's image of this name would be someone else's.
            service.Container.Image = $"{ClusterImage.Domain}/{service.Container.Image}";
        }

        Setting policy = service["pull_policy"];
        if (!(builds && build.Exists && policy.Text is ("never" or "build")))
        {
            ApplyPolicy(service, policy);
        }

        if (service.For("task.placement.platforms", service["platform"]).Parse(ParsePlatform) is { } platform)
        {
            service.Spec.Task.Placement.Platforms.Add(platform);
        }
    }

    private static void ApplyPolicy(ServiceDraft service, Setting policy)
    {
        if (policy.Text == SkepLabels.Never)
        {
            HostKeys.Set(service, policy, () => HostOptions.Add(service.Spec, SkepLabels.Pull, SkepLabels.Never));
        }
        else if (policy.Text is "missing" or "if_not_present")
        {
            service.Result.KeepsDigest = true;
        }
        else if (policy is { IsSet: true, Text: not "always" })
        {
            policy.Warning("ignored: swarmctl stack deploy resolves the tag to a digest, and nodes pull the image if they lack it");
        }
    }

    // Nodes report their architecture as uname(1) does, and the scheduler knows only amd64 and arm64 by both names.
    private static Platform ParsePlatform(string text) => text.ToLowerInvariant().Split('/') switch
    {
        [var os and ("linux" or "windows")] => new() { Os = os },
        [var architecture] => ParsePlatform($"linux/{architecture}"),
        [var os, "arm"] => new() { Os = os, Architecture = "armv7l" },
        [var os, "arm", var variant] => new() { Os = os, Architecture = $"arm{variant}l" },
        [var os, "386"] => new() { Os = os, Architecture = "i686" },
        [{ Length: > 0 } os, { Length: > 0 } architecture, ..] and { Length: <= 3 } => new() { Os = os, Architecture = architecture },
        _ => throw new NotationException(UserText.Short(text), "expected OS/ARCHITECTURE, such as linux/arm64"),
    };
}
