namespace Skep.Api;

/// <summary>
/// Something that only some releases can do. This table is the one place that compares versions. Each entry says who
/// needs the feature before it may be used.
/// </summary>
/// <param name="Since">The first release that has it.</param>
public sealed record Feature(Version Since)
{
    private static readonly Version Release02 = new(0, 2, 0);
    private static readonly Version Release03 = new(0, 3, 0);
    private static readonly Version Release04 = new(0, 4, 0);

    /// <summary>
    /// The first set of <c>skep.*</c> labels. The task's node needs it. Later releases advertise their set.
    /// </summary>
    public static Feature ServiceLabels { get; } = new(Release02);

    /// <summary>Tasks of pipelines. The task's node needs it.</summary>
    public static Feature Pipelines { get; } = new(Release02);

    /// <summary>Pipelines that write each result exactly once. All nodes that run pipelines need it.</summary>
    public static Feature PipelineTransactions { get; } = new(Release03);

    /// <summary>Overlay networks. The task's node needs it.</summary>
    public static Feature DataPath { get; } = new(Release03);

    /// <summary>Images that the managers store. The task's node needs it.</summary>
    public static Feature ClusterImages { get; } = new(Release03);

    /// <summary>HTTP and TCP health checks of frameworks. The task's node needs it.</summary>
    public static Feature FrameworkHealthChecks { get; } = new(Release03);

    /// <summary>The store's format 2. All managers need it.</summary>
    public static Feature StoreFormat2 { get; } = new(Release03);

    /// <summary>Moves, backups and restores. All managers and the volume's nodes need it.</summary>
    public static Feature VolumeOperations { get; } = new(Release03);

    /// <summary>The store's format 3. All managers need it.</summary>
    public static Feature StoreFormat3 { get; } = new(Release04);

    /// <summary>Reports of volumes, and the check of their identities. The volume's node needs it.</summary>
    public static Feature VolumeIdentities { get; } = new(Release04);

    /// <summary>
    /// Pins to binds and to the volumes of images. It needs a finalized upgrade, and the task's node needs it. A service that was
    /// created without it is pinned only on request.
    /// </summary>
    public static Feature FoundData { get; } = new(Release04);

    /// <summary>
    /// Backups beside readers and through a partition, and moves onto an old copy. The node that has the data needs it.
    /// </summary>
    public static Feature ExtendedVolumeSteps { get; } = new(Release04);

    /// <summary>Telling a container that was stopped with its engine from one that has finished. The task's node needs it.</summary>
    public static Feature StopDetection { get; } = new(Release04);

    /// <summary>Pulling an image before there is a task for it. The node needs it.</summary>
    public static Feature ImagePulls { get; } = new(Release04);

    /// <summary>Asking a registry for a digest through the engine. The node needs it.</summary>
    public static Feature ImageLookups { get; } = new(Release04);

    /// <summary>Containers that are not tasks on overlay networks. It needs a finalized upgrade, and their node needs it.</summary>
    public static Feature Attachments { get; } = new(Release04);

    /// <summary>The record of the project directories that a stack binds. It needs a finalized upgrade.</summary>
    public static Feature ProjectDirectories { get; } = new(Release04);

    /// <summary>Keeping a whole stack on one node. All managers need it.</summary>
    public static Feature StackNodes { get; } = new(Release04);

    /// <summary>Addresses that a network sets aside, and that the tasks of one slot share. It needs a finalized upgrade.</summary>
    public static Feature FixedAddresses { get; } = new(Release04);

    /// <summary>Pipelines with strict windows and ranked groups, or that pass records on. All nodes that run pipelines need it.</summary>
    public static Feature StrictPipelines { get; } = new(Release04);

    /// <summary>The fourth feature level of streams. It needs a finalized upgrade, and all brokers need it.</summary>
    public static Feature StreamsLevel4 { get; } = new(Release04);

    /// <summary>WireGuard under the tunnels. It needs a finalized upgrade, and all nodes with a data path need it.</summary>
    public static Feature TrafficEncryption { get; } = new(Release04);

    /// <summary>Replacing the root CA. It needs a finalized upgrade.</summary>
    public static Feature RootRotation { get; } = new(Release04);

    /// <summary>
    /// Middlewares of administrators, DNS-01, and the routers' other settings of that release. It needs a finalized upgrade.
    /// </summary>
    public static Feature RouterSettings { get; } = new(Release04);

    /// <summary>Keeping each deployment's spec and files, for rollbacks and exports. It needs a finalized upgrade.</summary>
    public static Feature KeptDeployments { get; } = new(Release04);

    /// <summary>The owners, volumes and grants of stacks. It needs a finalized upgrade.</summary>
    public static Feature StackOwners { get; } = new(Release04);

    /// <summary>Services that are stopped and keep their replicas. It needs a finalized upgrade.</summary>
    public static Feature StoppedServices { get; } = new(Release04);

    /// <summary>Keeping logs beyond their tasks, and searching them. The task's node needs it.</summary>
    public static Feature KeptLogs { get; } = new(Release04);

    /// <summary>Backups of whole stacks. It needs a finalized upgrade, and the nodes of their volumes need it.</summary>
    public static Feature StackBackups { get; } = new(Release04);

    /// <summary>Generated values, packages and the sources of the catalog. It needs a finalized upgrade.</summary>
    public static Feature Catalog { get; } = new(Release04);

    /// <summary>Sending its logs and its network state for a bug report. The node needs it.</summary>
    public static Feature Diagnostics { get; } = new(Release04);

    /// <param name="version">A version of Skep, such as 0.3.1 or 0.4.0-rc.1; null for a Docker Engine.</param>
    public bool IsIn(string? version)
    {
        ReadOnlySpan<char> text = version;
        int suffix = text.IndexOfAny('-', '+');
        return Version.TryParse(suffix < 0 ? text : text[..suffix], out Version? parsed) && parsed >= Since;
    }
}
