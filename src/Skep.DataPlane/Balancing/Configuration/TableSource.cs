namespace Skep.DataPlane.Balancing.Configuration;

/// <summary>
/// Holds the current table in a single reference, which is replaced while packets flow. Workers read it once for each burst.
/// </summary>
public sealed class TableSource
{
    private readonly Lock _writing = new();
    private readonly TableTelemetry? _telemetry;
    private BalancerTable _current;

    /// <summary>Creates the first table.</summary>
    /// <exception cref="BalancerConfigException">The configuration is invalid.</exception>
    public TableSource(BalancerConfig config) : this(config, telemetry: null)
    {
    }

    internal TableSource(BalancerConfig config, TableTelemetry? telemetry) =>
        (_telemetry, _current) = (telemetry, BalancerTable.Build(config, previous: null, telemetry));

    public BalancerTable Current => Volatile.Read(ref _current);

    /// <summary>Replaces the table; each worker uses it from its next burst on.</summary>
    /// <exception cref="BalancerConfigException">The configuration is invalid; the previous table stays.</exception>
    public void Replace(BalancerConfig config)
    {
        lock (_writing)
        {
            BalancerTable previous = Current;
            if (previous.Config.Interfaces.Count != config.Interfaces.Count)
            {
                throw new BalancerConfigException(
                    $"the configuration has {config.Interfaces.Count} interfaces, but the worker has {previous.Config.Interfaces.Count} "
                    + "ports: restart the data plane to change them");
            }
            Volatile.Write(ref _current, BalancerTable.Build(config, previous, _telemetry));
        }
    }
}
