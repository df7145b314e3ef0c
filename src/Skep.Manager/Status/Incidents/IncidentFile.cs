using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>One manager's incidents about a store that cannot be written. The file lets it send their end after a restart.</summary>
internal sealed partial class IncidentFile(string path, ILogger logger) : IIncidentLog
{
    private const uint FormatVersion = 1;

    private readonly Lock _gate = new();
    private StoredIncident[]? _incidents;

    public IReadOnlyList<StoredIncident> All()
    {
        lock (_gate)
        {
            return _incidents ??= Read();
        }
    }

    public Task ChangeAsync(string id, Func<StoredIncident?, StoredIncident?> change, CancellationToken ct)
    {
        lock (_gate)
        {
            StoredIncident? changed = change(All().FirstOrDefault(s => s.Incident.Id == id)?.Clone());
            _incidents = [.. All().Where(s => s.Incident.Id != id).Append(changed).OfType<StoredIncident>()];
            try
            {
                WholeFile.Write(path, new LocalIncidents { Version = FormatVersion, Incidents = { _incidents } }.ToByteArray());
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // A full disk must not keep its own alert from being sent.
                LogUnusable(logger, path, e.Message);
            }
        }
        return Task.CompletedTask;
    }

    private StoredIncident[] Read()
    {
        try
        {
            return File.Exists(path) && LocalIncidents.Parser.ParseFrom(File.ReadAllBytes(path)) is { Version: FormatVersion } file
                ? [.. file.Incidents.Where(static s => s.Incident?.StartedAt is not null)]
                : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogUnusable(logger, path, e.Message);
            return [];
        }
    }

    [LoggerMessage(EventId = 1406, Level = LogLevel.Warning, Message = "Cannot use {Path}, so a restart may lose an alert: {Reason}")]
    private static partial void LogUnusable(ILogger logger, string path, string reason);
}
