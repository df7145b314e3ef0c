using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Membership;
using Skep.Manager.Volumes;
using Skep.Specs.Validation;
using Skep.Store;
using Contract = Docker.Swarmkit.V1.Control;

namespace Skep.Manager.Control;

/// <summary>
/// The control API. Each request is validated before anything is written, and is written in one transaction. Rules, error messages and
/// status codes are SwarmKit's (moby/swarmkit manager/controlapi).
/// </summary>
public sealed partial class ControlService : Contract.ControlBase
{
    private readonly ClusterStore _store;
    private readonly IManagerMembers _members;
    private readonly AwaitedManagers _awaited;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <summary>Creates the service for a store.</summary>
    public ControlService(
        ClusterStore store, IManagerMembers members, AwaitedManagers awaited, TimeProvider time, ILogger<ControlService> logger)
    {
        _store = store;
        _members = members;
        _awaited = awaited;
        _time = time;
        _logger = logger;
    }

    /// <summary>Null if there are no nodes to ask.</summary>
    internal UnrecordedVolumes? Unrecorded { get; init; }

    private Timestamp Now => Timestamp.FromDateTimeOffset(_time.GetUtcNow());

    /// <summary>Runs a transaction; an error of the store becomes an error of the call.</summary>
    private async Task WriteAsync(Action<WriteTransaction> change, ServerCallContext? context)
    {
        try
        {
            await _store.UpdateAsync(change, context?.CancellationToken ?? default);
        }
        catch (StoreException e)
        {
            throw Refusal.From(e);
        }
    }

    /// <summary>Admits a spec that has been validated, and commits it. The call fails with the first error.</summary>
    private async Task<T> AdmitAsync<T>(SpecErrors errors, Func<Admission, T?> admit, ServerCallContext? context)
        where T : class
    {
        errors.ThrowFirst();
        T? admitted = null;
        var caller = Principal.Of(context);
        await WriteAsync(tx => admitted = admit(new(tx, errors, Now) { Author = new(caller.Author), Caller = caller }), context);
        errors.ThrowFirst();
        return admitted!;
    }

    /// <summary>
    /// Returns a copy of an object to change, with the version that the client has seen. The store refuses the change if that version is
    /// out of date.
    /// </summary>
    private static T ToChange<T>(T stored, Docker.Swarmkit.V1.Version seen)
        where T : class, IStoreObject
    {
        var copy = (T)stored.Copy();
        copy.Meta ??= new();
        copy.Meta.Version = seen.Clone();
        return copy;
    }

    /// <summary>Returns all objects of a type that pass a test, sorted by id.</summary>
    private List<T> List<T>(Func<T, bool> passes)
        where T : class, IStoreObject
    {
        List<T> found = _store.Read(view => view.List<T>().Where(passes).ToList());
        found.Sort(static (a, b) => string.CompareOrdinal(a.Id, b.Id));
        return found;
    }

    [LoggerMessage(EventId = 1101, Level = LogLevel.Information, Message = "{Kind} {Name} ({Id}) {What}")]
    private partial void LogChange(string kind, string name, string id, string what);
}
