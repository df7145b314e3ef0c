namespace Skep.Manager.Tests.Volumes;

/// <summary>What release 0.3.0 did, put back so that the storm can show that it finds it.</summary>
public enum PlantedFault
{
    None,

    /// <summary>A renamed service is created before the old one is removed.</summary>
    RenameOverlaps,

    /// <summary>Agents start a task without asking about its volumes.</summary>
    StartsUnchecked,

    /// <summary>A move leaves no trace on the disks.</summary>
    MoveLeavesNoTrace,

    /// <summary>Nobody looks at the volumes of an image.</summary>
    ImageVolumesIgnored,

    /// <summary>Nodes do not report the volumes that they have.</summary>
    NothingReported,
}
