using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Images;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Volumes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager;

/// <summary>Local volumes with their moves and backups, and the images that the managers store.</summary>
public sealed class StorageArea
{
    /// <param name="pendingSpecs">The specs that deployments have yet to apply. Their images are in use, too.</param>
    internal StorageArea(
        ManagerContext manager,
        TasksArea tasks,
        NodesArea nodes,
        QuorumArea quorum,
        IStreamsRecords records,
        string imageDirectory,
        Func<IStoreLists, IEnumerable<ServiceSpec>> pendingSpecs)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);

        NodeVolumes = new(nodes.Broker, time);
        manager.AddService(new VolumesService(store, NodeVolumes.DeleteAsync, time, manager.Logger<VolumesService>())
        {
            InspectOnNode = NodeVolumes.InspectAsync,
            FindDirectories = NodeVolumes.FindDirectoriesAsync,
        });

        manager.AddLeaderStep<ReplicatedVolumes>(
            ReplicatedVolumes.Interval, () => new ReplicatedVolumes(store, time, manager.Logger<ReplicatedVolumes>()).StepAsync);

        IVolumeSession OpenHere(VolumeSessionRequest request) => request.Volume switch
        {
            VolumeBackups.Streams => new StreamsSession(records, request.Streams ?? new(), time),
            var name when VolumeBackups.StackOf(name) is not null => new DumpSession(time),
            _ => new ClusterStateSession(quorum.Managers.WriteBackupAsync, time),
        };
        OpenSession = (nodeId, request, ct) => nodeId.Length > 0
            ? NodeVolumeSession.OpenAsync(nodes.Broker, store, time, nodeId, request, ct)
            : Task.FromResult(OpenHere(request));
        Operator = new VolumeOperator(store, OpenSession, time, manager.Logger<VolumeOperator>());
        manager.AddService(new VolumeOperationsService(store, tasks.Fleet, Operator, OpenSession, time));
        manager.AddLeaderLoops(Operator);
        manager.Problems.Add(() => store.Read(view => VolumeProblems.Find(view, time.GetUtcNow())));

        ILogger imageLog = manager.Logger<ImageParts>();
        var blobs = new BlobStore(new(imageDirectory, time), BlobStore.MeasureDisk, time, imageLog);
        var peers = new RemoteImagePeers(store, manager.Members, manager.Identity, time);
        Images = new(store, blobs, peers, new(pendingSpecs), time, imageLog);
        manager.AddService(Images.ImagesService).Engines = new(store, new(nodes.Broker, time), time);
        manager.AddService(Images.BlobsService);
        manager.AddService(Images.ReplicasService);
        manager.AddLoops(Images.Loops);
        manager.AddLeaderLoops(Images.LeaderLoops);
        manager.Problems.Add(() => Images.LastProblems);
        quorum.Promotion.WhyNeeded = async (nodeId, ct) => (await Images.CensusAsync(ct)).WhyNeeded(nodeId);
    }

    /// <summary>Stores, replicates and serves the cluster's images.</summary>
    public ImageParts Images { get; }

    internal NodeVolumes NodeVolumes { get; }

    internal VolumeOperator Operator { get; }

    internal OpenVolumeSession OpenSession { get; }
}
