using Skep.DataPlane.Engine;

namespace Skep.Node.DataPlane;

/// <summary>The options of the data plane process.</summary>
public sealed record DataPlaneHostOptions
{
    /// <summary>The path of its control socket.</summary>
    public required string Socket { get; init; }

    /// <summary>Its ports and its worker.</summary>
    public required DataPlaneOptions Engine { get; init; }

    /// <summary>The directory in which the active table is saved for the next start.</summary>
    public required string StateDirectory { get; init; }

    /// <summary>A table in JSON to start with, unless one was applied since the last start with this very file; null for none.</summary>
    public string? TableFile { get; init; }

    /// <summary>The user to switch to after opening the ports; null to keep the current one.</summary>
    public string? User { get; init; }

    /// <summary>The loopback address for Prometheus metrics; null to disable them.</summary>
    public string? MetricsAddress { get; init; }
}
