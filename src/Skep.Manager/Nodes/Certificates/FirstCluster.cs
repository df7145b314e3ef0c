using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Identity.Certificates;
using Skep.Identity.Tokens;
using Skep.Manager.Allocation;
using State = Docker.Swarmkit.V1.IssuanceStatus.Types.State;

namespace Skep.Manager.Certificates;

/// <summary>The initial settings of a cluster.</summary>
public sealed record BootstrapSettings
{
    /// <summary>Locks the managers from the start with this key; null leaves autolock off.</summary>
    public byte[]? UnlockKey { get; init; }

    /// <summary>The availability of the first manager.</summary>
    public NodeSpec.Types.Availability Availability { get; init; }

    /// <summary>The lifetime of node certificates.</summary>
    public TimeSpan CertificateExpiry { get; init; } = CertificateProfile.DefaultExpiry;

    public DefaultPools AddressPools { get; init; } = DefaultPools.Default;

    /// <summary>UDP port of overlay networks; 0 selects the engine's default.</summary>
    public uint VxlanUdpPort { get; init; }

    /// <summary>Whether every node must run in FIPS mode.</summary>
    public bool Fips { get; init; }
}

/// <summary>The first objects of a cluster, with SwarmKit's defaults (source: moby/swarmkit manager/manager.go).</summary>
public static class FirstCluster
{
    private const int TaskHistoryLimit = 5;
    private const int SnapshotInterval = 10_000;
    private const int LogEntriesForSlowFollowers = 500;
    private const int HeartbeatTick = 1;
    private const int ElectionTick = 10;
    private static readonly TimeSpan HeartbeatPeriod = TimeSpan.FromSeconds(5);

    /// <summary>Creates the cluster object.</summary>
    /// <param name="clusterId">Its id, the organization in every certificate.</param>
    /// <param name="root">Its root CA, with the key.</param>
    public static Cluster Create(string clusterId, RootCa root, BootstrapSettings settings)
    {
        var cluster = new Cluster
        {
            Id = clusterId,
            Spec = Spec(settings),
            RootCa = new RootCA
            {
                CaKey = ByteString.CopyFrom(root.SigningKeyPem),
                CaCert = ByteString.CopyFrom(root.BundlePem),
                CaCertHash = root.DigestText,
                JoinTokens = new JoinTokens
                {
                    Worker = JoinToken.Generate(root, settings.Fips).ToString(),
                    Manager = JoinToken.Generate(root, settings.Fips).ToString(),
                },
            },
            Fips = settings.Fips,
            DefaultAddressPool = { settings.AddressPools.Pools },
            SubnetSize = settings.AddressPools.SubnetSize,
            VXLANUDPPort = settings.VxlanUdpPort,
        };
        if (settings.UnlockKey is { } key)
        {
            cluster.UnlockKeys.Add(new EncryptionKey { Subsystem = RoleNames.Manager, Key = ByteString.CopyFrom(key) });
        }

        NetworkKeys.Fill(cluster);
        return cluster;
    }

    /// <summary>The first manager's node: it signed its own certificate, so there is no request.</summary>
    public static Node CreateManager(string nodeId, BootstrapSettings settings)
    {
        return new Node
        {
            Id = nodeId,
            Role = NodeRole.Manager,
            Certificate = new Certificate
            {
                Cn = nodeId,
                Role = NodeRole.Manager,
                Status = new IssuanceStatus { State = State.Issued },
            },
            Spec = new NodeSpec
            {
                DesiredRole = NodeRole.Manager,
                Membership = NodeSpec.Types.Membership.Accepted,
                Availability = settings.Availability,
            },
            VXLANUDPPort = settings.VxlanUdpPort,
        };
    }

    private static ClusterSpec Spec(BootstrapSettings settings) => new()
    {
        Annotations = new Annotations { Name = ClusterObject.Name },
        Orchestration = new OrchestrationConfig { TaskHistoryRetentionLimit = TaskHistoryLimit },
        Raft = new RaftConfig
        {
            SnapshotInterval = SnapshotInterval,
            LogEntriesForSlowFollowers = LogEntriesForSlowFollowers,
            HeartbeatTick = HeartbeatTick,
            ElectionTick = ElectionTick,
        },
        Dispatcher = new DispatcherConfig { HeartbeatPeriod = Duration.FromTimeSpan(HeartbeatPeriod) },
        CaConfig = new CAConfig { NodeCertExpiry = Duration.FromTimeSpan(settings.CertificateExpiry) },
        TaskDefaults = new TaskDefaults(),
        EncryptionConfig = new EncryptionConfig { AutoLockManagers = settings.UnlockKey is not null },
    };
}
