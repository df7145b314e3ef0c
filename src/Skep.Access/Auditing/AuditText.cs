using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Auditing;

/// <summary>Describes a request for the audit log. It omits the text of changed fields, which may be secret.</summary>
internal static class AuditText
{
    /// <summary>The script with which the console lists a directory (web/console/files/listing.ts).</summary>
    public const string ListScript = """cd "$1" && find . -mindepth 1 -maxdepth 1 -exec stat -c '%A %s %Y %n/' {} +""";

    private const int MaxNamedRouters = 20;
    private const int MaxNamedGrants = 50;

    /// <summary>Removes what an error quotes from the request, such as a malformed environment variable.</summary>
    public static string Redact(string error) => (error.IndexOf('"'), error.LastIndexOf('"')) switch
    {
        ( < 0, _) => error,
        var (first, last) => $"{error[..first]}\"…\"{(last > first ? error[(last + 1)..] : "")}",
    };

    public static AuditEntry Describe(string who, string address, string method, IMessage request, IStoreView view)
    {
        (string id, string? name) = Target(request, view);
        return new AuditEntry
        {
            Who = who,
            Address = address,
            Method = method,
            Target = name ?? "",
            TargetId = id,
            Detail = Detail(request, view),
        };
    }

    private static (string Id, string? Name) Target(IMessage request, IStoreView view)
    {
        return request switch
        {
            CreateServiceRequest r => ("", r.Spec?.Annotations?.Name),
            UpdateServiceRequest r => Stored<Service>(r.ServiceId),
            RemoveServiceRequest r => Stored<Service>(r.ServiceId),
            CreateSecretRequest r => ("", r.Spec?.Annotations?.Name),
            UpdateSecretRequest r => Stored<Secret>(r.SecretId),
            RemoveSecretRequest r => Stored<Secret>(r.SecretId),
            CreateConfigRequest r => ("", r.Spec?.Annotations?.Name),
            UpdateConfigRequest r => Stored<Config>(r.ConfigId),
            RemoveConfigRequest r => Stored<Config>(r.ConfigId),
            CreateNetworkRequest r => ("", r.Spec?.Annotations?.Name),
            RemoveNetworkRequest r => Stored<Network>(r.NetworkId),
            DeployStackRequest r => ("", UserText.Short(r.Stack?.Name ?? "")),
            RemoveStackRequest r => ("", UserText.Short(r.Name)),
            GetStackSourceRequest r => ("", UserText.Short(r.Name)),
            GetStackRequest r => ("", UserText.Short(r.Name)),
            StopStackRequest r => ("", UserText.Short(r.Name)),
            GrantStackRequest r => ("", UserText.Short(r.Name)),
            GetStackValuesRequest r => ("", UserText.Short(r.Name)),
            ShareStackRequest r => ("", UserText.Short(r.Name)),
            PutCatalogSourceRequest r => ("", PlainName(r.Name)),
            RemoveCatalogSourceRequest r => ("", PlainName(r.Name)),
            StackInRepository r => ("", UserText.Short(r.Stack)),
            RestoreStackRequest r => ("", UserText.Short(r.From?.Stack ?? "")),
            NamedRepository r => ("", PlainName(r.Name)),
            RemoveRepositoryRequest r => ("", PlainName(r.Name)),
            PushImageRequest r => ("", UserText.Short(r.Name)),
            RemoveImageRequest r => ("", UserText.Short(r.Name)),
            UpdateNodeRequest r => Stored<Node>(r.NodeId),
            RemoveNodeRequest r => Stored<Node>(r.NodeId),
            DrainNodeRequest r => Stored<Node>(r.NodeId),
            RebalanceServiceRequest r => Stored<Service>(r.ServiceId),
            PromoteServiceRequest r => Stored<Service>(r.ServiceId),
            AddReceiverRequest r => ("", PlainName(r.Name)),
            ReceiverRequest r => ("", PlainName(r.Name)),
            CreateTokenRequest r => ("", PlainName(r.Name)),
            RemoveTokenRequest r => ("", PlainName(r.Name)),
            AllowOpenIdRequest r => ("", UserText.Short(r.Name)),
            LatestRecordsRequest r => ("", UserText.Short(r.Topic)),
            CreateTopicRequest r => ("", UserText.Short(r.Name)),
            RunJobRequest r => Stored<Service>(r.ServiceId),
            UpdateClusterRequest r => (r.ClusterId, r.Spec?.Annotations?.Name),
            RemoveTaskRequest r => Stored<SwarmTask>(r.TaskId),
            ClientFrame { Request: { } r } => Stored<SwarmTask>(r.TaskId),
            WhyNetworkRequest r => r.HasTaskId ? Stored<SwarmTask>(r.TaskId) : Stored<Service>(r.ServiceId),
            ClusterLogin r => ("", UserText.Short(r.Registry)),
            RemoveLoginRequest r => ("", UserText.Short(r.Registry)),
            PutUserRequest r => ("", r.Name),
            RemoveUserRequest r => ("", r.Name),
            SetRoleRequest r => ("", r.Name),
            SetShareRequest r => ("", r.Name),
            RemoveShareRequest r => ("", r.Name),
            ReleaseLocalVolumeRequest r => ("", r.Name),
            RemoveLocalVolumeRequest r => ("", r.Name),
            MoveVolumeRequest r => ("", UserText.Short(r.Volume)),
            EvacuateNodeRequest r => Stored<Node>(r.NodeId),
            CancelVolumeOperationRequest r => ("", UserText.Short(r.Volume)),
            BackupVolumeRequest r => ("", UserText.Short(r.Volume)),
            RestoreVolumeRequest r => ("", UserText.Short(r.Volume)),
            SetBackupScheduleRequest r => ("", UserText.Short(r.Backup?.Volume ?? "")),
            RemoveBackupScheduleRequest r => ("", UserText.Short(r.Volume)),
            ListBackupSnapshotsRequest r => ("", UserText.Short(r.Volume)),
            CreateMirrorRequest r => ("", UserText.Short(r.Spec?.Name ?? "")),
            PromoteMirrorRequest r => ("", UserText.Short(r.Name)),
            RemoveMirrorRequest r => ("", UserText.Short(r.Name)),
            FrameworkRequest r => ("", r.Framework),
            RoutingSettings => ("", "routing"),
            RenewSiteCertificateRequest r => ("", UserText.Short(r.Host)),
            LogOutRequest r => (r.SessionId, ""),
            _ => ("", ""),
        };

        (string, string?) Stored<T>(string id)
            where T : class, IStoreObject => (id, view.Get<T>(id) switch
            {
                Node node => ObjectNames.Of(node),
                SwarmTask task => ObjectNames.ServiceAndSlot(task),
                var other => ObjectAnnotations.Of(other, view)?.Name,
            });
    }

    // A secret URL or token may have been given in place of a name.
    private static string PlainName(string name) =>
        ObjectNames.IsPlain(name) && !(name.Length > 40 && name.StartsWith("skep_", StringComparison.Ordinal)) ? name : "(invalid name)";

    private static string Detail(IMessage request, IStoreView view) => request switch
    {
        UpdateServiceRequest { Rollback: UpdateServiceRequest.Types.Rollback.Previous } => "rollback",
        UpdateServiceRequest r => Changes(view.Get<Service>(r.ServiceId)?.Spec, r.Spec),
        GetStackSourceRequest r => r.Number == 0 ? "the latest deployment" : $"deployment {r.Number}",
        DeployStackRequest { RollbackTo: > 0 } r => $"rollback to deployment {r.RollbackTo}{(r.Prune ? "; prunes" : "")}",
        DeployStackRequest { Stack: { } stack } r => $"{UserText.Count(stack.Services.Count, "service")}, "
            + $"{UserText.Count(stack.Networks.Count, "network")}, {UserText.Count(stack.Secrets.Count, "secret")}, "
            + $"{UserText.Count(stack.Configs.Count, "config")}{(r.Prune ? "; prunes" : "")}",
        GrantStackRequest r => Describe(r),
        ShareStackRequest r => UserText.List(
            r.Add.Select(static team => $"with {UserText.Short(team)}")
                .Concat(r.Remove.Select(static team => $"not with {UserText.Short(team)}"))),
        RestoreStackRequest r => Describe(r),
        StopStackRequest { Force: true } => "forced",
        PushImageRequest r => r.Digest[..Math.Min(r.Digest.Length, "sha256:".Length + 64)],
        RebalanceServiceRequest { DryRun: true } => "dry run",
        RunJobRequest { Replace: true } => "replaces a run in progress",
        UpdateNodeRequest r => Changes(view.Get<Node>(r.NodeId)?.Spec, r.Spec),
        UpdateClusterRequest { Rotation: { } keys } when keys.CalculateSize() > 0 => $"rotates {Changes(new KeyRotation(), keys)}",
        UpdateClusterRequest r => Changes(view.Get<Cluster>(r.ClusterId)?.Spec, r.Spec),

        // A listing is recognized by its exact command, so that a shell cannot pass for one.
        ClientFrame { Request.Exec: { Command: ["/bin/sh", "-c", ListScript, "sh", var path], Env: [], Terminal: null } } =>
            $"lists {path}",
        ClientFrame { Request.Exec.Attach: true } => "attaches",
        ClientFrame { Request.Exec: { } exec } => $"{(exec.Terminal is null ? "runs" : "shell")} {exec.Command.FirstOrDefault()}",
        ClientFrame { Request.Copy: { } copy } => $"{(copy.IntoTask ? "writes" : "reads")} {copy.Path}",
        ClientFrame { Request.Port: { } port } => $"port {port.Port}",
        WhyNetworkRequest r => $"probes {UserText.Short(r.To)}{(r.Port > 0 ? $":{r.Port}" : "")}",
        CreateTokenRequest r => $"for {UserText.Short(r.User)}",
        AddReceiverRequest r when Uri.TryCreate(r.Url, UriKind.Absolute, out Uri? url) => $"at {UserText.Short(url.Host)}",
        PutUserRequest r => r.IsNew ? "new user" : "new password",
        SetRoleRequest { Grant: { } grant } => GrantText.Of(grant),
        ChangeStreamsRightsRequest r => MessageJson.Format(r),
        CreateMirrorRequest { Spec.Source: { } source } => $"from {UserText.Short(string.Join(',', source.Servers))}",
        PromoteMirrorRequest { Force: true } or PromoteServiceRequest { Force: true } => "forced",
        RemoveMirrorRequest { DeleteTopics: true } => "deletes its topics",
        RoutingSettings r => Describe(r, view),
        _ => "",
    };

    private static string Describe(RestoreStackRequest request)
    {
        string?[] parts =
        [
            request.Snapshot.Length > 0 ? $"backup {request.Snapshot[..Math.Min(request.Snapshot.Length, 8)]}" : null,
            request.As.Length > 0 ? $"as {UserText.Short(request.As)}" : null,
            request.With.Count > 0 ? $"with {UserText.List(request.With.Select(UserText.Short))}" : null,
            request.Replace ? "replaces" : null,
            request.DryRun ? "dry run" : null,
        ];
        return string.Join(", ", parts.OfType<string>());
    }

    // The options of a driver may have a password.
    private static string Describe(GrantStackRequest request)
    {
        IEnumerable<string> owner = request.Owner.Length > 0 ? [$"owner {UserText.Short(request.Owner)}"] : [];
        IEnumerable<string> all = request.RevokeAll ? ["revokes all"] : [];
        return string.Join(", ", owner.Concat(all).Concat(Listed("grants", request.Add)).Concat(Listed("revokes", request.Revoke)));

        static IEnumerable<string> Listed(string verb, IEnumerable<string> grants) =>
            grants.Take(MaxNamedGrants).Select(grant => $"{verb} {UserText.Short(grant.Split(',')[0])}");
    }

    // Who gets private keys, and which authority issues them, is recorded in full.
    private static string Describe(RoutingSettings settings, IStoreView view)
    {
        RoutingSettings old = SharedKinds.Routing.All(view).FirstOrDefault().Value ?? new();
        IEnumerable<string> fields = ChangedFields(old, new RoutingSettings(settings) { Version = old.Version })
            .Where(static field => field != "router_node_ids")
            .Select(field => field == "acme_directory" ? $"{field}={UserText.Short(settings.AcmeDirectory.Split('@')[^1])}" : field);
        return string.Join(", ", fields
            .Concat(Routers("allows", settings.RouterNodeIds.Except(old.RouterNodeIds)))
            .Concat(Routers("disallows", old.RouterNodeIds.Except(settings.RouterNodeIds))));

        IEnumerable<string> Routers(string verb, IEnumerable<string> ids) => ids.Take(MaxNamedRouters)
            .Select(id => $"{verb} router {UserText.Short(view.Get<Node>(id) is { } node ? ObjectNames.Of(node) : id)}");
    }

    private static string Changes(IMessage? old, IMessage? wanted) =>
        old is null || wanted is null ? "" : string.Join(", ", ChangedFields(old, wanted));

    private static IEnumerable<string> ChangedFields(IMessage old, IMessage wanted) =>
        old.Descriptor.Fields.InDeclarationOrder().SelectMany(field =>
            (field.Accessor.GetValue(old), field.Accessor.GetValue(wanted)) switch
            {
                var (before, after) when Equals(before, after) => [],
                (IMessage before, IMessage after) when field.MessageType.File.Package == field.File.Package =>
                    ChangedFields(before, after).Select(inner => $"{field.Name}.{inner}"),
                var (_, after) when field is { IsRepeated: false, FieldType: FieldType.Enum or FieldType.UInt64 or FieldType.Int64 } =>
                    [$"{field.Name}={after}"],
                _ => [field.Name],
            });
}
