using Skep.Manager.Control;
using Skep.Manager.Watch;
using Skep.Store;

namespace Skep.Manager;

/// <summary>SwarmKit's control API: it validates, stores and watches services, nodes, networks, secrets and configs.</summary>
internal static class ControlArea
{
    public static void Register(ManagerContext manager, QuorumArea quorum, StorageArea storage)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);
        manager.AddService(new ControlService(store, quorum.Roster, quorum.Awaited, time, manager.Logger<ControlService>())
        {
            Unrecorded = new(store, storage.NodeVolumes.RefreshAsync),
        });
        manager.AddService(new WatchService(store));
        manager.AddService(new ComposeFilesService());
        manager.AddService(new SpecEditorService());
    }
}
