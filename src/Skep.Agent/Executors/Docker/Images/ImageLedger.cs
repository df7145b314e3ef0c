using System.Text.Json;
using Microsoft.Extensions.Logging;
using Skep.Linux;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>An image that a pull of this node has added to the engine.</summary>
/// <param name="Id">The engine's id of the image.</param>
/// <param name="Names">Its tags and digests after that pull. If it gets another name, someone else may need it.</param>
internal sealed record PulledImage(string Id, string[] Names);

/// <summary>The images that a service's tasks have used on this node.</summary>
/// <param name="Latest">The image of its newest task.</param>
/// <param name="Previous">The image before that one; null if there was none.</param>
internal sealed record ServiceImages(string ServiceId, string Latest, string? Previous);

/// <summary>The content of the ledger's file. Both lists have their oldest entry first.</summary>
internal sealed record LedgerContent(int Version, PulledImage[] Pulled, ServiceImages[] Services);

/// <summary>Remembers across restarts which images this node has pulled. An image that it forgets is never removed.</summary>
internal sealed class ImageLedger
{
    private const int Version = 1;
    private const int MaxEntries = 4096;

    private readonly string _path;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private volatile LedgerContent _content = new(Version, [], []);

    public ImageLedger(string path, ILogger logger)
    {
        (_path, _logger) = (path, logger);
        try
        {
            if (File.Exists(path))
            {
                LedgerContent? read = JsonSerializer.Deserialize(File.ReadAllBytes(path), LedgerJson.Default.LedgerContent);
                _content = read is { Version: Version } ? read : throw new JsonException($"expected version {Version}");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            ImageLog.LedgerNotRead(logger, path, e.Message);
        }
    }

    public LedgerContent Content => _content;

    /// <summary>Records an image, or replaces its record.</summary>
    public void Add(PulledImage image) =>
        Change(c => c with { Pulled = [.. c.Pulled.Where(p => p.Id != image.Id).Append(image).TakeLast(MaxEntries)] });

    public void Forget(IReadOnlySet<string> ids) =>
        Change(c => c.Pulled.Any(p => ids.Contains(p.Id)) ? c with { Pulled = [.. c.Pulled.Where(p => !ids.Contains(p.Id))] } : c);

    /// <summary>Records the image of a service's new task.</summary>
    public void Use(string serviceId, string image) => Change(c =>
    {
        ServiceImages? known = Array.Find(c.Services, s => s.ServiceId == serviceId);
        return known?.Latest == image ? c : c with
        {
            Services = [.. c.Services.Where(s => s != known).Append(new(serviceId, image, known?.Latest)).TakeLast(MaxEntries)],
        };
    });

    private void Change(Func<LedgerContent, LedgerContent> change)
    {
        lock (_gate)
        {
            LedgerContent changed = change(_content);
            if (ReferenceEquals(changed, _content))
            {
                return;
            }

            _content = changed;
            try
            {
                WholeFile.MakeOwnerOnlyDirectory(Path.GetDirectoryName(_path)!);
                WholeFile.Write(_path, JsonSerializer.SerializeToUtf8Bytes(changed, LedgerJson.Default.LedgerContent));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The disk may be full, which is when the content is needed. The next change writes all of it.
                ImageLog.LedgerNotWritten(_logger, _path, e.Message);
            }
        }
    }
}
