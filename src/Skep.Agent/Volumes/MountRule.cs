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
    private static readonly TimeSpan Recently = TimeSpan.FromMinutes(10);

    public static bool HasChanged(BindSource found, BindSource use)
    {
        if (found.MountPoint.Length == 0 || use.MountPoint.Length == 0 || IsSameDirectory(found, use))
        {
            return false;
        }
        if (found.Kind == Kind.Other)
        {
            return found.IsSharedOrInMemory && use.Kind != Kind.Other;
        }
        return found.MountPoint != use.MountPoint || use.IsSharedOrInMemory || IsOtherDisk(found, use);
    }

    /// <summary>
    /// Whether another directory has taken the place of the used one. FAT assigns new inode numbers at each mount, and a number that is
    /// used again belonged to a deleted directory, which has left nothing behind.
    /// </summary>
    public static bool IsReplaced(BindSource found, BindSource use) =>
        found.Kind == Kind.Directory && use.Kind == Kind.Directory && found.Inode != use.Inode
        && (found.CreatedAt is null || !found.CreatedAt.Equals(use.CreatedAt));

    /// <summary>A file from before the last use does not count, because it may be in a copy that a mount has hidden since.</summary>
    public static bool IsAcceptFileCurrent(DateTimeOffset modifiedAt, DateTimeOffset? usedAt, DateTimeOffset now)
    {
        bool wasClockSetBack = usedAt > now;
        return usedAt is null || modifiedAt > usedAt || (wasClockSetBack && (now - modifiedAt).Duration() < Recently);
    }

    // Inode numbers repeat on other disks, and birth times within a tick of the kernel's clock.
    private static bool IsSameDirectory(BindSource a, BindSource b) =>
        a.CreatedAt is not null && a.CreatedAt.Equals(b.CreatedAt) && a.Inode == b.Inode;

    private static bool IsOtherDisk(BindSource a, BindSource b) =>
        a.MountCreatedAt is not null && b.MountCreatedAt is not null && !a.MountCreatedAt.Equals(b.MountCreatedAt);
}
