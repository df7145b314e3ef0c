using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Accounts;
using Skep.Api;
using Skep.Specs;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>The rules that depend on more of a request than the object that it names.</summary>
internal static class RequestChecks
{
    /// <summary>Makes sure that a change applies to the version of an object that its rule has seen.</summary>
    public static void RequireVersion(IStoreObject stored, Docker.Swarmkit.V1.Version? given)
    {
        if (given?.Index != stored.Meta.Version.Index)
        {
            throw Refusal.Of(StatusCode.Aborted, $"{CallErrors.OutOfSequence}: read the object again, and send its current version");
        }
    }

    /// <summary>Other networks than overlays are parts of the machines' own.</summary>
    public static void RequireOverlay(Caller caller, NetworkSpec? spec)
    {
        if (spec is not null && (spec.DriverConfig?.Name is not (null or "" or OverlayNetworks.Driver) || spec.HasNetwork || spec.Ingress))
        {
            caller.RequireEverywhere(Permission.Administer, "a network other than a plain overlay");
        }
    }

    public static void CreateNetwork(Caller caller, CreateNetworkRequest request)
    {
        caller.Require(Permission.Operate, request.Spec?.Annotations, "a new network");
        StackNameChecks.CheckLabel(caller, Permission.Operate, request.Spec?.Annotations);
        RequireOverlay(caller, request.Spec);
    }

    public static void RemoveNetwork(Caller caller, RemoveNetworkRequest request)
    {
        caller.Require<Network>(Permission.Operate, request.NetworkId);
        RequireOverlay(caller, caller.View.Get<Network>(request.NetworkId)?.Spec);
    }

    public static void CreateSecret(Caller caller, CreateSecretRequest request)
    {
        CheckSpec(caller, request.Spec);
        StackNameChecks.CheckFileName<Secret>(caller, Permission.Secrets, request.Spec?.Annotations?.Name ?? "");
    }

    public static void CreateConfig(Caller caller, CreateConfigRequest request)
    {
        CheckSpec(caller, request.Spec);
        StackNameChecks.CheckFileName<Config>(caller, Permission.Operate, request.Spec?.Annotations?.Name ?? "");
    }

    public static void CheckSpec(Caller caller, SecretSpec? spec)
    {
        caller.Require(Permission.Secrets, spec?.Annotations, "a new secret");
        StackNameChecks.CheckLabel(caller, Permission.Secrets, spec?.Annotations);
        if (spec?.Driver is not null)
        {
            caller.RequireEverywhere(Permission.Secrets, "a secret with a driver");
        }
    }

    public static void CheckSpec(Caller caller, ConfigSpec? spec)
    {
        caller.Require(Permission.Operate, spec?.Annotations, "a new config");
        StackNameChecks.CheckLabel(caller, Permission.Operate, spec?.Annotations);
    }

    // A node's labels can make it replace its binaries, and its role gives it the cluster's keys.
    public static void UpdateNode(Caller caller, UpdateNodeRequest request)
    {
        caller.RequireEverywhere(Permission.Operate);
        Node stored = caller.View.Get<Node>(request.NodeId) ?? throw Refusal.Of(StatusCode.NotFound, $"node {request.NodeId} not found");
        RequireVersion(stored, request.NodeVersion);
        NodeSpec allowed = stored.Spec.Clone();
        allowed.Availability = request.Spec?.Availability ?? default;
        if (!allowed.Equals(request.Spec))
        {
            caller.RequireEverywhere(Permission.Administer, "changing a node's role or labels");
        }
    }

    // The manager prefers a name to an id, and a service may be named like another one's id: both must be the caller's.
    public static void WhyService(Caller caller, WhyServiceRequest request)
    {
        Service? byId = caller.View.Get<Service>(request.Service);
        Service? byName = caller.View.ByName<Service>(request.Service);
        caller.Require(Permission.View, (byId ?? byName)?.Spec?.Annotations);
        caller.Require(Permission.View, (byName ?? byId)?.Spec?.Annotations);
    }

    // The problem of a whole node may name the networks and services of other teams.
    public static void HideNodeProblems(Caller caller, IMessage response)
    {
        IEnumerable<Reason> reasons = caller.Has(Permission.View) ? [] : ((WhyServiceResponse)response).Service?.Reasons ?? [];
        foreach (Reason reason in reasons.Where(static r => r.Kind == Reason.Types.Kind.NodeNetwork))
        {
            (reason.EngineMessage, reason.Mend) = ("", "Ask a user with a cluster-wide role to run swarmctl cluster status");
        }
    }

    // An old revision may have a password that has since been moved into a secret.
    public static void HideFixes(Caller caller, IMessage response)
    {
        IList<Fix> fixes = ((FixesResponse)response).Fixes;
        foreach (Fix fix in fixes.ToList())
        {
            if (fix.UpdateNode is not null && !caller.Has(Permission.View))
            {
                fixes.Remove(fix);
            }
            else if (fix.Revision > 0
                && !caller.Has(Permission.Operate, caller.View.Get<Service>(fix.UpdateService.ServiceId)?.Spec.Annotations))
            {
                fix.UpdateService.Spec = null;
                fix.Changes.Clear();
            }
        }
    }

    public static void PutUser(Caller caller, PutUserRequest _)
    {
        caller.RequireEverywhere(Permission.Administer);
        RequireLogin(caller, "add users or set passwords");
    }

    public static void AllowOpenId(Caller caller, AllowOpenIdRequest _)
    {
        caller.RequireEverywhere(Permission.Administer);
        RequireLogin(caller, "allow a login by OpenID Connect");
    }

    // With a token of their own, users could outlive being disabled at the provider.
    public static void CreateToken(Caller caller, CreateTokenRequest request)
    {
        RequireLogin(caller, "create tokens");
        request.User = request.User.Length > 0 ? request.User : caller.Person.Name;
        if (request.User != caller.Person.Name || StoredAccounts.Find(caller.View, request.User)?.Identity is not null)
        {
            caller.RequireEverywhere(Permission.Administer, "a token for another user, or for a user of OpenID Connect,");
        }
    }

    // The manager resolves the destination, among the services that the caller may view.
    public static void WhyNetwork(Caller caller, WhyNetworkRequest request)
    {
        caller.RequireSomewhere(Permission.Operate);
        if (request.HasTaskId)
        {
            RequireInTask(caller, Permission.Operate, request.TaskId);
        }
        else if (request.HasServiceId)
        {
            caller.Require<Service>(Permission.Operate, request.ServiceId);

            // The manager chooses among the tasks whose own labels the caller may view, and viewing is not enough.
            foreach (SwarmTask task in caller.View.TasksByService(request.ServiceId)
                .Where(t => t.Status?.State is not > TaskState.Running && caller.Has(Permission.View, t.ServiceAnnotations)))
            {
                caller.Require(Permission.Operate, task.ServiceAnnotations, "a service with a task that started with other labels");
            }
        }
        UserRule.Narrowed<WhyNetworkRequest>(static r => r.AnyLabel).Check(caller, request);
    }

    public static void ServiceStatuses(Caller caller, ListServiceStatusesRequest request) => RequireAll<Service>(caller, request.Services);

    public static void Logs(Caller caller, SubscribeLogsRequest request)
    {
        LogSelector selector = request.Selector ?? new();
        if (selector.NodeIds.Count > 0 || selector.ServiceIds.Count + selector.TaskIds.Count == 0)
        {
            caller.RequireEverywhere(Permission.View, "reading a node's logs");
        }
        RequireAll<Service>(caller, selector.ServiceIds);
        RequireAll<SwarmTask>(caller, selector.TaskIds);
    }

    public static void Shell(Caller caller, ClientFrame first)
    {
        RequireInTask(caller, Permission.Shell, first.Request?.TaskId ?? "");
        if (first.Request?.Exec is { User.Length: > 0 })
        {
            caller.RequireEverywhere(Permission.Administer, "running a command as another user");
        }
    }

    public static void Look(Caller caller, ClientFrame first)
    {
        RequireInTask(caller, Permission.Screens, first.Request?.TaskId ?? "");
        first.Request?.Display?.ViewerName = caller.Person.Name;
    }

    // An administrator of a label passes on only what that administrator has.
    public static void SetRole(Caller caller, SetRoleRequest request)
    {
        if (caller.Has(Permission.Administer) || request.Grant?.Label.Split('=', 2) is not [var key, var value])
        {
            caller.RequireEverywhere(Permission.Administer);
            if (request.Grant is { } grant)
            {
                StoredAccounts.RequireAdministratorAfter(caller.View, request.Name, grant);
            }
            return;
        }
        var label = new Annotations { Labels = { [key] = value } };
        caller.Require(Permission.Administer, label, "this role");

        // The user could not undo it. And without any user below administrator the loopback is trusted again, with this user's tasks.
        if (!Permission.Administer.IsIn(request.Grant) && request.Name.Equals(caller.Person.Name, StringComparison.OrdinalIgnoreCase))
        {
            caller.RequireEverywhere(Permission.Administer, "lowering or removing your own role");
        }
        Permission[] extras = [Permission.Shell, Permission.Screens, Permission.Secrets];
        foreach (Permission permission in extras.Where(p => p.IsIn(request.Grant)))
        {
            caller.Require(permission, label, "this role");
        }
    }

    public static void RemoveUser(Caller caller, RemoveUserRequest request)
    {
        caller.RequireEverywhere(Permission.Administer);
        StoredAccounts.RequireAdministratorAfter(caller.View, request.Name, new Grant());
    }

    // An administrator of a label needs all names to give roles, and sees only the roles for that label.
    public static void HideOtherGrants(Caller caller, IMessage response)
    {
        if (caller.Has(Permission.Administer))
        {
            return;
        }
        string[] labels = [.. caller.Person.Grants.Where(Permission.Administer.IsIn).Select(static g => g.Label)];
        foreach (Person person in response is ListPeopleResponse list ? list.People : [(Person)response])
        {
            Grant[] shown = [.. person.Grants.Where(g => labels.Contains(g.Label))];
            person.Grants.Clear();
            person.Grants.Add(shown);
        }
    }

    public static void ChangePassword(Caller caller, ChangePasswordRequest request) =>
        (request.Name, request.Client) = (caller.Person.Name, caller.Session.Client);

    public static void ListSessions(Caller caller, ListSessionsRequest request)
    {
        if (!caller.Has(Permission.Administer))
        {
            request.Name = caller.Person.Name;
        }
    }

    public static void LogOut(Caller caller, LogOutRequest request)
    {
        if (request.SessionId.Length == 0)
        {
            request.SessionId = caller.Session.Id;
        }
        else if (StoredSessions.Find(caller.View, request.SessionId)?.Name != caller.Person.Name)
        {
            caller.RequireEverywhere(Permission.Administer, "ending another user's session");
        }
    }

    // A credential that a token has created would outlive the token's expiry and revocation.
    private static void RequireLogin(Caller caller, string action)
    {
        if (caller.Session.TokenName.Length > 0)
        {
            throw Refusal.Denied($"a token cannot {action}: log in, or use the control socket");
        }
    }

    // A task keeps the secrets and mounts that it started with, so a label that its service got later does not open it.
    private static void RequireInTask(Caller caller, Permission permission, string taskId)
    {
        caller.Require<SwarmTask>(permission, taskId);
        caller.Require(permission, caller.View.Get<SwarmTask>(taskId)?.ServiceAnnotations, "a task that started with other labels");
    }

    private static void RequireAll<T>(Caller caller, IReadOnlyList<string> ids)
        where T : class, IStoreObject
    {
        // The manager works on each id while it holds off the store's writer.
        if (ids.Count > Paging.MaxLimit || ids.Distinct().Count() < ids.Count)
        {
            throw Refusal.Invalid($"expected at most {Paging.MaxLimit} ids, and none twice");
        }
        caller.RequireSomewhere(Permission.View);
        foreach (string id in ids)
        {
            caller.Require<T>(Permission.View, id);
        }
    }
}
