using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Manager.Control.Services;

/// <summary>Sets <see cref="WorkdirLabel"/> on new services of processes, and keeps it through updates. Pure.</summary>
internal static class ProcessWorkdir
{
    /// <summary>Returns a copy of a new service's spec, with the label if it runs processes.</summary>
    public static ServiceSpec OfNew(ServiceSpec spec) =>
        With(spec, spec.Task?.Generic?.Kind == NodeTraits.ProcessRuntime ? WorkdirLabel.Private : null);

    /// <summary>Returns a copy of an update's spec. A client that replaces all labels does not change the working directory.</summary>
    public static ServiceSpec OfUpdate(ServiceSpec spec, ServiceSpec stored) =>
        With(spec, stored.Annotations?.Labels.GetValueOrDefault(WorkdirLabel.Name));

    private static ServiceSpec With(ServiceSpec spec, string? value)
    {
        ServiceSpec copy = spec.Clone();
        if (value is not null)
        {
            copy.Annotations.Labels.TryAdd(WorkdirLabel.Name, value);
        }
        return copy;
    }
}
