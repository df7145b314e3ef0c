using Docker.Swarmkit.V1;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>A compose file with each kind of data: a named volume, replicas that read it, an image's volume, and a bind.</summary>
internal sealed record StormStack
{
    public const string DataPath = "/data", FilesPath = "/files", Directory = "/srv/files";

    public string Database { get; init; } = "db";

    public string DatabaseImage { get; init; } = "db:1";

    public string Uploads { get; init; } = "uploads";

    public int Version { get; init; }

    public ulong Writers { get; init; } = 1;

    public ulong Readers { get; init; } = 2;

    public StackService[] Services => [WithVolume(Database, DatabaseImage, Writers), Web, Cache, WithBind];

    public StackService Cache => Shop.Service("cache", $"cache:{Version}").With(spec => spec.Replicated.Replicas = Writers);

    public StackService WithBind => Shop.Service(Uploads, $"uploads:{Version}").With(spec =>
    {
        spec.Replicated.Replicas = Writers;
        spec.Annotations.Labels[SkepLabels.BindCreate.Name] = Directory;
        spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.Type.Bind, Source = Directory, Target = FilesPath });
    });

    private StackService Web => WithVolume("web", "web:1", Readers).With(static spec => spec.Task.Container.Mounts[0].Readonly = true);

    public static StackService WithVolume(string name, string image, ulong replicas, params string[] volumes) =>
        Shop.Service(name, image).With(spec =>
        {
            spec.Replicated.Replicas = replicas;
            spec.Task.Container.Mounts.Add(volumes.DefaultIfEmpty("data").Select(static volume => new Mount
            {
                Type = Mount.Types.Type.Volume,
                Source = volume,
                Target = $"/{volume}",
                VolumeOptions = new() { Labels = { [StackLabels.Namespace] = Shop.Name } },
            }));
        });
}
