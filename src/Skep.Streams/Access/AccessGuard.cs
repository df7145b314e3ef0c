using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Skep.Streams.Access;

/// <summary>Authorizes client operations, and logs denials.</summary>
/// <param name="state">The cluster's users and ACLs.</param>
internal sealed partial class AccessGuard(Func<AccessState> state, TimeProvider time, ILogger logger)
{
    private const int MaxRemembered = 50_000;
    private const int MaxNameLength = 249;
    private const int MaxLogged = 100;
    private static readonly TimeSpan LogPause = TimeSpan.FromMinutes(1);

    private volatile Decisions _decisions = new(AccessState.Empty, 0);

    /// <summary>Whether a client is authorized for an operation.</summary>
    public bool May(Caller caller, StreamsOperation operation, StreamsResource resource, string name)
    {
        if (CallerPermissions.IsStaged(resource, name))
        {
            return false;
        }

        AccessState now = state();
        if (!now.IsClosed || name.Length == 0)
        {
            // An empty name means an unknown topic id, and the client gets that error instead.
            return true;
        }

        if (name.Length > MaxNameLength)
        {
            return false;
        }

        Decisions decisions = _decisions;
        if (!ReferenceEquals(decisions.Of, now) || decisions.IsFull(time))
        {
            _decisions = decisions = new Decisions(now, time.GetTimestamp());
        }

        var request = new Request(caller, operation, resource, name);
        if (decisions.Known.TryGetValue(request, out bool isAllowed))
        {
            return isAllowed;
        }

        isAllowed = now.Of(caller).Allow(operation, resource, name);
        if (decisions.Known.TryAdd(request, isAllowed) && decisions.Add(isAllowed))
        {
            LogRefused(logger, Name(caller), caller.Host, operation, resource, name);
        }

        return isAllowed;
    }

    /// <summary>
    /// Whether a client is authorized for an operation on a topic. As in Kafka, Create on the cluster allows creating any topic.
    /// </summary>
    public bool MayForTopic(Caller caller, StreamsOperation operation, string topic) =>
        (operation == StreamsOperation.Create && state().Of(caller).Allow(operation, StreamsResource.Cluster, Acl.ClusterName))
        || May(caller, operation, StreamsResource.Topic, topic);

    /// <summary>Whether a client may change users and ACLs. This always needs a permission, even if ACLs are not enforced.</summary>
    public bool MayChangeAccess(Caller caller) => HasForCluster(caller, StreamsOperation.Alter);

    /// <summary>The same for listing users and ACLs.</summary>
    public bool MayDescribeAccess(Caller caller) => HasForCluster(caller, StreamsOperation.Describe);

    private bool HasForCluster(Caller caller, StreamsOperation operation)
    {
        bool may = caller.User.Length > 0 && state().Of(caller).Has(operation, StreamsResource.Cluster, Acl.ClusterName);
        if (!may)
        {
            LogRefused(logger, Name(caller), caller.Host, operation, StreamsResource.Cluster, Acl.ClusterName);
        }

        return may;
    }

    private static string Name(Caller caller) => caller.User.Length > 0 ? caller.User : "a client that has not logged in";

    [LoggerMessage(EventId = 2624, Level = LogLevel.Warning,
        Message = "Denied: {User} at {Host} lacks the {Operation} permission on the {Resource} {Name} (see swarmctl streams allow)")]
    private static partial void LogRefused(
        ILogger logger, string user, string host, StreamsOperation operation, StreamsResource resource, string name);

    private readonly record struct Request(Caller Caller, StreamsOperation Operation, StreamsResource Resource, string Name);

    // Decisions for one version of the ACLs, cached for a minute. Clients retry constantly, and each denial is logged once.
    private sealed class Decisions(AccessState of, long begun)
    {
        private int _count;
        private int _refused;

        public AccessState Of => of;

        public ConcurrentDictionary<Request, bool> Known { get; } = [];

        public bool IsFull(TimeProvider time) =>
            Volatile.Read(ref _count) > MaxRemembered || (Volatile.Read(ref _refused) > 0 && time.GetElapsedTime(begun) > LogPause);

        /// <returns>Only denials are logged, up to a limit.</returns>
        public bool Add(bool isAllowed)
        {
            Interlocked.Increment(ref _count);
            return !isAllowed && Interlocked.Increment(ref _refused) <= MaxLogged;
        }
    }
}
