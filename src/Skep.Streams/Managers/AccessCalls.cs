using Skep.Api;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.V1;
using User = Skep.V1.User;

namespace Skep.Streams.Managers;

/// <summary>Handles Kafka's ACL and SCRAM credential requests on the leading manager.</summary>
/// <param name="metadata">The latest users and ACLs.</param>
internal sealed class AccessCalls(
    Func<StreamsMetadata> metadata, Func<StreamsCommand, CancellationToken, Task<Outcome>> propose, AccessGuard guard)
{
    private const sbyte Any = 1, Match = 2, Literal = 3, Prefixed = 4;
    private const sbyte Deny = 2, Allow = 3;
    private const string UserPrefix = "User:";
    private const string Refused = "this requires the Alter permission on the cluster: swarmctl streams allow USER administer '*'";

    private Task _lastCredentialChange = Task.CompletedTask;

    // Tools take Kafka's error for a cluster without an authorizer to mean that there are no ACLs to show.
    private Outcome Denial => metadata().Access is { Users.IsEmpty: true, Acls.IsEmpty: true, IsClosed: false }
        ? new(KafkaError.SecurityDisabled, "the cluster has no users: add one with swarmctl user add")
        : new(KafkaError.ClusterAuthorizationFailed, Refused);

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        Caller caller = Call.CallerOf(call);
        IKafkaStructure? response = call.ApiKey switch
        {
            ApiKeys.DescribeAcls => Describe(caller, Call.Read<DescribeAclsRequest>(call)),
            ApiKeys.CreateAcls => await CreateAsync(caller, Call.Read<CreateAclsRequest>(call)),
            ApiKeys.DeleteAcls => await DeleteAsync(caller, Call.Read<DeleteAclsRequest>(call)),
            ApiKeys.DescribeUserScramCredentials => Describe(caller, Call.Read<DescribeUserScramCredentialsRequest>(call)),
            ApiKeys.AlterUserScramCredentials =>
                await AlterAsync(caller, Call.Read<AlterUserScramCredentialsRequest>(call)),
            _ => null,
        };
        return response is null ? default(ReadOnlyMemory<byte>?) : Call.Write(response, (short)call.ApiVersion);
    }

    private DescribeAclsResponse Describe(Caller caller, DescribeAclsRequest request)
    {
        if (!guard.MayDescribeAccess(caller))
        {
            return new DescribeAclsResponse { ErrorCode = Denial.Error, ErrorMessage = Denial.Message, Resources = [] };
        }

        var filter = new AclFilter
        {
            ResourceType = request.ResourceType,
            ResourceName = request.ResourceName,
            PatternType = request.PatternType,
            Principal = request.Principal,
            Host = request.Host,
            Operation = request.Operation,
            PermissionType = request.PermissionType,
        };
        return new DescribeAclsResponse
        {
            Resources = [.. Matching(filter).GroupBy(static r => (r.Resource, r.Name, r.IsPrefix)).Select(
                static r => new AclResource
                {
                    ResourceType = (sbyte)r.Key.Resource,
                    ResourceName = r.Key.Name,
                    PatternType = r.Key.IsPrefix ? Prefixed : Literal,
                    Acls = [.. r.Select(static a => new AclEntry
                    {
                        Principal = UserPrefix + a.User,
                        Host = a.Host,
                        Operation = (sbyte)a.Operation,
                        PermissionType = a.IsDenial ? Deny : Allow,
                    })],
                })],
        };
    }

    private async Task<CreateAclsResponse> CreateAsync(Caller caller, CreateAclsRequest request)
    {
        bool may = guard.MayChangeAccess(caller);
        var created = new List<AclCreated>();
        foreach (AclCreation requested in request.Creations)
        {
            string? refusal = !requested.Principal.StartsWith(UserPrefix, StringComparison.Ordinal)
                ? $"the principal '{requested.Principal}': expected {UserPrefix}NAME"
                : requested.PatternType is not (Literal or Prefixed) || requested.PermissionType is not (Deny or Allow)
                ? "expected a literal or prefixed name, and a permission that allows or denies"
                : requested.Principal[UserPrefix.Length..] is var user and not Acl.All ? UserNames.Validate(user)
                : null;
            Outcome outcome = !may ? Denial
                : refusal is not null ? new Outcome(KafkaError.InvalidRequest, refusal)
                : await AddAsync(ToAcl(requested));
            created.Add(new AclCreated { ErrorCode = outcome.Error, ErrorMessage = outcome.Message });
        }

        return new CreateAclsResponse { Results = [.. created] };
    }

    private async Task<DeleteAclsResponse> DeleteAsync(Caller caller, DeleteAclsRequest request)
    {
        bool may = guard.MayChangeAccess(caller);
        var deleted = new List<AclsDeleted>();
        foreach (AclFilter filter in request.Filters)
        {
            Acl[] matching = may ? [.. Matching(filter)] : [];
            Outcome outcome = !may ? Denial
                : matching.Length == 0 ? default
                : await ChangeAsync(new ChangeStreamsRightsRequest { Remove = { matching.Select(static r => r.ToMessage()) } });
            deleted.Add(new AclsDeleted
            {
                ErrorCode = outcome.Error,
                ErrorMessage = outcome.Message,
                MatchingAcls = [.. matching.Select(static r => new AclDeleted
                {
                    ResourceType = (sbyte)r.Resource,
                    ResourceName = r.Name,
                    PatternType = r.IsPrefix ? Prefixed : Literal,
                    Principal = UserPrefix + r.User,
                    Host = r.Host,
                    Operation = (sbyte)r.Operation,
                    PermissionType = r.IsDenial ? Deny : Allow,
                })],
            });
        }

        return new DeleteAclsResponse { FilterResults = [.. deleted] };
    }

    private DescribeUserScramCredentialsResponse Describe(Caller caller, DescribeUserScramCredentialsRequest request)
    {
        if (!guard.MayDescribeAccess(caller))
        {
            return new DescribeUserScramCredentialsResponse
            {
                ErrorCode = KafkaError.ClusterAuthorizationFailed,
                ErrorMessage = Refused,
                Results = [],
            };
        }

        AccessState now = metadata().Access;
        bool HasCredentials(string user) => now.Users.GetValueOrDefault(user) is { Proofs.Length: > 0 };
        string[] names = request.Users is { Length: > 0 } requested ? [.. requested.Select(static u => u.Name)]
            : [.. now.Users.Keys.Where(HasCredentials)];
        return new DescribeUserScramCredentialsResponse
        {
            Results = [.. names.Select(n => new DescribedScramUser
            {
                User = n,
                ErrorCode = HasCredentials(n) ? (short)0 : KafkaError.ResourceNotFound,
                ErrorMessage = HasCredentials(n) ? null : $"there is no user '{n}' with SCRAM credentials",
                CredentialInfos = [.. now.Users.TryGetValue(n, out Access.User? user)
                    ? user.Proofs.Select(static p => new ScramInfo { Mechanism = (sbyte)p.Mechanism, Iterations = p.Iterations }) : []],
            })],
        };
    }

    private async Task<AlterUserScramCredentialsResponse> AlterAsync(Caller caller, AlterUserScramCredentialsRequest request)
    {
        bool may = guard.MayChangeAccess(caller);
        var altered = new List<ScramAltered>();
        foreach (string user in request.Deletions.Select(static d => d.Name).Union(request.Upsertions.Select(static u => u.Name)))
        {
            Outcome outcome = !may ? new Outcome(KafkaError.ClusterAuthorizationFailed, Refused) : await AlterInTurnAsync(user, request);
            altered.Add(new ScramAltered { User = user, ErrorCode = outcome.Error, ErrorMessage = outcome.Message });
        }

        return new AlterUserScramCredentialsResponse { Results = [.. altered] };
    }

    // The command replaces all of a user's credentials, so each change must see the result of the one before.
    private async Task<Outcome> AlterInTurnAsync(string user, AlterUserScramCredentialsRequest request)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Interlocked.Exchange(ref _lastCredentialChange, done.Task);
            return await AlterAsync(
                user,
                [.. request.Deletions.Where(d => d.Name == user).Select(static d => (int)d.Mechanism)],
                [.. request.Upsertions.Where(u => u.Name == user)]);
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task<Outcome> AlterAsync(string user, int[] deleted, ScramUpsertion[] set)
    {
        int[] changed = [.. deleted, .. set.Select(static u => (int)u.Mechanism)];
        PasswordProof[] before = [.. metadata().Access.Users.GetValueOrDefault(user)?.Proofs ?? []];
        if (!changed.All(Scram.Mechanisms.ContainsKey)
            || set.Any(static u => u.Iterations is < Scram.MinIterations or > Scram.Iterations))
        {
            return new Outcome(
                KafkaError.UnacceptableCredential,
                $"expected SCRAM-SHA-256 or SCRAM-SHA-512 with {Scram.MinIterations} to {Scram.Iterations} iterations");
        }

        if (changed.Distinct().Count() < changed.Length)
        {
            return new Outcome(KafkaError.DuplicateResource, $"the request changes a credential of '{user}' twice");
        }

        if (deleted.Except(before.Select(static p => p.Mechanism)).Any())
        {
            return new Outcome(KafkaError.ResourceNotFound, $"'{user}' has no credential for the mechanism that is to be deleted");
        }

        // PLAIN checks the first one, which is the latest password.
        var put = new PutUser { User = new User { Name = user } };
        put.User.Proofs.AddRange(
            set.Select(static u => Scram.Prove(u.Mechanism, u.Iterations, u.Salt.ToArray(), u.SaltedPassword.ToArray())));
        put.User.Proofs.AddRange(before.Where(p => !changed.Contains(p.Mechanism)));
        if (before.Length > 0)
        {
            // A user who is removed meanwhile must not come back with a former password.
            put.IsNew = false;
        }

        return await propose(new StreamsCommand { PutUser = put }, default);
    }

    private IEnumerable<Acl> Matching(AclFilter filter) => metadata().Access.Acls.Where(r => Fits(r, filter));

    // As in Kafka, an ACL may come before its user. Released managers refuse that.
    private Task<Outcome> AddAsync(Acl acl)
    {
        var change = new ChangeStreamsRightsRequest { Add = { acl.ToMessage() } };
        return metadata().Level >= StreamsLevel.Second ? propose(new StreamsCommand { Acls = change }, default) : ChangeAsync(change);
    }

    private Task<Outcome> ChangeAsync(ChangeStreamsRightsRequest change) => propose(new StreamsCommand { Rights = change }, default);

    private static Acl ToAcl(AclCreation requested) => new(
        (StreamsResource)requested.ResourceType,
        requested.ResourceName,
        requested.PatternType == Prefixed,
        requested.Principal[UserPrefix.Length..],
        requested.Host,
        (StreamsOperation)requested.Operation,
        requested.PermissionType == Deny);

    // A filter's fields must be equal. "Match" finds all ACLs that apply to a name.
    private static bool Fits(Acl acl, AclFilter filter) =>
        (filter.ResourceType == Any || (StreamsResource)filter.ResourceType == acl.Resource)
        && (filter.Principal is null || filter.Principal == UserPrefix + acl.User)
        && (filter.Host is null || filter.Host == acl.Host)
        && (filter.Operation == Any || (StreamsOperation)filter.Operation == acl.Operation)
        && (filter.PermissionType == Any || filter.PermissionType == (acl.IsDenial ? Deny : Allow))
        && filter.PatternType switch
        {
            Literal => !acl.IsPrefix && (filter.ResourceName is null || filter.ResourceName == acl.Name),
            Prefixed => acl.IsPrefix && (filter.ResourceName is null || filter.ResourceName == acl.Name),
            Match => filter.ResourceName is not { } name || acl.Name == name || (!acl.IsPrefix && acl.Name == Acl.All)
                || (acl.IsPrefix && name.StartsWith(acl.Name, StringComparison.Ordinal)),
            _ => filter.ResourceName is null || filter.ResourceName == acl.Name,
        };
}
