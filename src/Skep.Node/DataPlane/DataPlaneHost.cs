using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Control;
using Skep.DataPlane.Engine;
using Skep.Node.Metrics;
using Skep.V1;

namespace Skep.Node.DataPlane;

/// <summary>
/// A data plane as a process of its own, which forwards whatever becomes of the node's daemon: opens the ports, listens, and gives up its
/// rights before it obeys anybody.
/// </summary>
/// <param name="options">What to run.</param>
/// <param name="logs">Where it says what it does.</param>
public sealed partial class DataPlaneHost(DataPlaneHostOptions options, ILoggerFactory logs, TimeProvider time)
{
    private readonly ILogger _logger = logs.CreateLogger<DataPlaneHost>();

    /// <summary>Runs until it is told to stop.</summary>
    /// <exception cref="NodeStartException">It cannot start, or its worker has failed; the message says why.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        await using DataPlaneEngine engine = Open();
        using var kept = new KeptTable(options.StateDirectory, _logger);
        (DataPlaneTable Table, string Digest)? given = options.TableFile is { } file ? Read(file) : null;
        using var service = new DataPlaneService(engine, time, () => kept.Save(() => engine.Table));
        await using DataPlaneServer server = await DataPlaneServer.StartAsync(options.Socket, service, logs);
        using Meter meter = DataPlaneMetrics.Of(engine, time);
        await using MetricsServer? metrics = options.MetricsAddress is { } address
            ? await MetricsServer.StartAsync(address, logs)
            : null;
        string user = options.User is { } wanted ? Privileges.GiveUp(wanted) : Environment.UserName;

        // Only now: what it names is connected to.
        Begin(engine, kept, given);
        LogListening(_logger, options.Socket, user);
        await Task.WhenAny(engine.Ended, Task.Delay(Timeout.Infinite, ct));
        if (engine.Ended.Exception is { } failure)
        {
            throw new NodeStartException(
                $"the worker has failed and nothing is forwarded any more: {failure.GetBaseException().Message}", failure);
        }
    }

    private DataPlaneEngine Open()
    {
        try
        {
            return new DataPlaneEngine(options.Engine, time, logs.CreateLogger<DataPlaneEngine>());
        }
        catch (Exception e) when (e is IOException or BalancerConfigException or ArgumentException)
        {
            throw new NodeStartException(e.Message, e);
        }
    }

    private static (DataPlaneTable Table, string Digest) Read(string file)
    {
        try
        {
            string text = File.ReadAllText(file);
            return (TableText.Parse(text), Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new NodeStartException($"--table {file}: {e.Message}", e);
        }
    }

    // A file is used at the first start with it, and again when it has changed. Otherwise the table that was applied last is newer.
    private void Begin(DataPlaneEngine engine, KeptTable kept, (DataPlaneTable Table, string Digest)? given)
    {
        if (kept.Table is { } before && (given is null || given.Value.Digest == kept.FileDigest)
            && (Resume(engine, before) || given is null))
        {
            return;
        }
        if (given is not { } file)
        {
            return;
        }
        if (file.Table.Version == 0 && kept.Table is not null)
        {
            file.Table.Version = kept.Table.Version + 1;
        }
        Apply(engine, file.Table);
        kept.FileDigest = file.Digest;
        kept.Save(() => engine.Table);
    }

    private bool Resume(DataPlaneEngine engine, DataPlaneTable before)
    {
        try
        {
            engine.Apply(before);
            return true;
        }
        catch (BalancerConfigException e)
        {
            // The ports may have changed. Whoever starts it can apply another table, which needs it to run.
            LogNotResumed(_logger, options.StateDirectory, e.Message);
            return false;
        }
        catch (StaleTableException)
        {
            // Somebody was quicker by the socket, and knows better.
            return true;
        }
    }

    private void Apply(DataPlaneEngine engine, DataPlaneTable table)
    {
        try
        {
            engine.Apply(table);
        }
        catch (BalancerConfigException e)
        {
            throw new NodeStartException($"--table {options.TableFile}: {e.Message}", e);
        }
        catch (StaleTableException)
        {
            // Somebody was quicker by the socket, and knows better than the file.
        }
    }

    [LoggerMessage(
        EventId = 6104,
        Level = LogLevel.Error,
        Message = "The table kept in {Directory} does not fit these ports and is not used. Without --table nothing is balanced until "
            + "another is applied: {Reason}")]
    private static partial void LogNotResumed(ILogger logger, string directory, string reason);

    [LoggerMessage(EventId = 6101, Level = LogLevel.Information, Message = "The data plane listens on {Socket}, as user {User}")]
    private static partial void LogListening(ILogger logger, string socket, string user);
}
