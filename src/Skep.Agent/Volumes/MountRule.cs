using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Agent.Volumes;

/// <summary>
/// Decides whether a path has left the file system of its last use. Without its mount, a path leads to the file system beneath, which may
/// have an old copy, and a mount that returns hides what was written there. The files cannot tell, because any program can change them.
/// Pure.
/// </summary>
internal static class MountRule
{
    public static bool HasChanged(BindSource found, BindSource use)
    {
        if (found.Kind == Kind.Other || found.MountPoint.Length == 0 || use.MountPoint.Length == 0 || IsSameDirectory(found, use))
        {
            return false;
        }
        return found.MountPoint != use.MountPoint || IsOtherDisk(found, use);
    }

    /// <summary>A file from before the last use does not count, because it may be in a copy that a mount has hidden since.</summary>
    public static bool HasCurrentAcceptFile(BindSource found, DateTimeOffset now)
    {
        if (found.AcceptedAt is null)
        {
            return false;
        }
        DateTimeOffset? usedAt = found.UsedAt?.ToDateTimeOffset();
        bool wasClockSetBack = usedAt > now;
        return usedAt is null || wasClockSetBack || found.AcceptedAt.ToDateTimeOffset() > usedAt;
    }

    // Inode numbers repeat on other disks, and birth times within a tick of the kernel's clock.
    private static bool IsSameDirectory(BindSource a, BindSource b) =>
        a.CreatedAt is not null && a.CreatedAt.Equals(b.CreatedAt) && a.Inode == b.Inode;

    private static bool IsOtherDisk(BindSource found, BindSource use)
    {
        if (found.MountCreatedAt is not { } createdAt || use.MountCreatedAt is null || createdAt.Equals(use.MountCreatedAt))
        {
            return false;
        }

        // A cloud instance's local disk is like that after each stop.
        bool isNewAndEmpty = use.UsedAt is not null && createdAt > use.UsedAt && !found.HasData;
        return !isNewAndEmpty;
    }
}
