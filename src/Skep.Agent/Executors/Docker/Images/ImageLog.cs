using Microsoft.Extensions.Logging;

namespace Skep.Agent.Executors.Docker.Images;

internal static partial class ImageLog
{
    [LoggerMessage(5221, LogLevel.Information, "removed the unused image {Image} to free disk space")]
    public static partial void Removed(ILogger logger, string image);

    [LoggerMessage(5222, LogLevel.Debug, "the engine keeps the unused image {Image}: {Reason}")]
    public static partial void Kept(ILogger logger, string image, string reason);

    [LoggerMessage(5223, LogLevel.Warning, "{Path} cannot be read, so images that were pulled earlier will not be removed: {Reason}")]
    public static partial void LedgerNotRead(ILogger logger, string path, string reason);

    [LoggerMessage(5224, LogLevel.Warning, "{Path} cannot be written, so the record of the latest pulls will be lost on restart: {Reason}")]
    public static partial void LedgerNotWritten(ILogger logger, string path, string reason);

    [LoggerMessage(5225, LogLevel.Warning, "failed to list the engine's images, so {Image} will not be removed when unused: {Reason}")]
    public static partial void NotListed(ILogger logger, string image, string reason);

    [LoggerMessage(8850, LogLevel.Information, "loaded the cluster's image {Image} ({Digest}); fetched {Fetched} of {Layers} layers")]
    public static partial void Loaded(ILogger logger, string image, string digest, int fetched, int layers);

    [LoggerMessage(8851, LogLevel.Warning, "the manager at {Address} did not provide blob {Digest}: {Reason}")]
    public static partial void FetchFailed(ILogger logger, string digest, string address, string reason);

    [LoggerMessage(8852, LogLevel.Warning, "the engine did not load the cluster's image {Image}: {Reason}")]
    public static partial void LoadFailed(ILogger logger, string image, string reason);

    [LoggerMessage(8853, LogLevel.Information, "the engine did not load {Image} from its new layers alone, so all are sent: {Reason}")]
    public static partial void PartialLoadFailed(ILogger logger, string image, string reason);
}
