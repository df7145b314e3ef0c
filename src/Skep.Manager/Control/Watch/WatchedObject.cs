using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Control;
using Extension = Docker.Swarmkit.V1.Extension;
using Object = Docker.Swarmkit.V1.Object;

namespace Skep.Manager.Watch;

/// <summary>An object as a watch shows it: without the secrets that <see cref="ClientView"/> removes.</summary>
internal static class WatchedObject
{
    public static Object Of(IStoreObject o) => o switch
    {
        Node n => new() { Node = n },
        Service s => new() { Service = s },
        Network n => new() { Network = n },
        SwarmTask t => new() { Task = t },
        Cluster c => new() { Cluster = ClientView.Of(c) },
        Secret s => new() { Secret = ClientView.Of(s) },
        Resource r => new() { Resource = ClientView.Of(r) },
        Extension e => new() { Extension = e },
        Config c => new() { Config = c },
        Volume v => new() { Volume = v },
        _ => new(),
    };
}
