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
        return found.MountPoint != use.MountPoint || IsEarlierDisk(found, use);
    }

    /// <summary>Whether a person has asked for the directory as it is. An older request may be in a copy that a mount has hidden.</summary>
    public static bool IsAccepted(BindSource found, DateTimeOffset now)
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

    // A file system that was made after the last use is a replacement, such as a cloud instance's local disk after a stop.
    private static bool IsEarlierDisk(BindSource found, BindSource use)
    {
        if (found.MountCreatedAt is not { } createdAt || use.MountCreatedAt is null || createdAt.Equals(use.MountCreatedAt))
        {
            return false;
        }
        return use.UsedAt is null || createdAt <= use.UsedAt;
    }
}
