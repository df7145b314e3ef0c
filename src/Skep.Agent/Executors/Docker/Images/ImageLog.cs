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
}
