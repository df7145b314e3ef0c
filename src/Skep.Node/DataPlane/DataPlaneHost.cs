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
/// Runs the data plane in its own process, so that it forwards independently of the node's daemon. It opens the ports, listens, and drops
/// its privileges before it serves requests.
/// </summary>
public sealed partial class DataPlaneHost(DataPlaneHostOptions options, ILoggerFactory logs, TimeProvider time)
{
    private readonly ILogger _logger = logs.CreateLogger<DataPlaneHost>();

    /// <summary>Runs until canceled.</summary>
    /// <exception cref="NodeStartException">It cannot start, or its worker has failed.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        await using DataPlaneEngine engine = Open();
        using var kept = new SavedTable(options.StateDirectory, _logger);
        (DataPlaneTable Table, string Digest)? given = options.TableFile is { } file ? Read(file) : null;
        var loaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var service = new DataPlaneService(engine, time, () => kept.Save(() => engine.Table)) { Loaded = loaded.Task };
        await using DataPlaneServer server = await DataPlaneServer.StartAsync(options.Socket, service, logs);
        using Meter meter = DataPlaneMetrics.Of(engine, time);
        await using MetricsServer? metrics = options.MetricsAddress is { } address
            ? await MetricsServer.StartAsync(address, logs, time)
            : null;
        string user = options.User is { } wanted ? Privileges.GiveUp(wanted) : Environment.UserName;

        // Only after dropping privileges, because this connects to the backends in the table.
        Begin(engine, kept, given);
        loaded.SetResult();
        LogListening(_logger, options.Socket, user);
        await Task.WhenAny(engine.Ended, Task.Delay(Timeout.Infinite, ct));
        if (engine.Ended.Exception is { } failure)
        {
            throw new NodeStartException(
                $"the worker failed, and forwarding has stopped: {failure.GetBaseException().Message}", failure);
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
    private void Begin(DataPlaneEngine engine, SavedTable kept, (DataPlaneTable Table, string Digest)? given)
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
            // The ports may have changed. Keep running, so that the user can apply another table.
            LogNotResumed(_logger, options.StateDirectory, e.Message);
            return false;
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
    }

    [LoggerMessage(
        EventId = 6104,
        Level = LogLevel.Error,
        Message = "Ignoring the table saved in {Directory}, which does not match these ports. Without --table, no traffic is balanced "
            + "until a table is applied: {Reason}")]
    private static partial void LogNotResumed(ILogger logger, string directory, string reason);

    [LoggerMessage(EventId = 6101, Level = LogLevel.Information, Message = "Data plane listening on {Socket} as user {User}")]
    private static partial void LogListening(ILogger logger, string socket, string user);
}
