using Microsoft.Extensions.Logging;

namespace Skep.Manager.Images;

/// <summary>The log messages about the cluster's images.</summary>
internal static partial class ImageLog
{
    [LoggerMessage(EventId = 8800, Level = LogLevel.Information, Message = "Image {Image} was pushed")]
    public static partial void Pushed(ILogger logger, string image);

    [LoggerMessage(EventId = 8801, Level = LogLevel.Information, Message = "Image {Image} was removed")]
    public static partial void Removed(ILogger logger, string image);

    [LoggerMessage(EventId = 8802, Level = LogLevel.Information, Message = "Removed the unused image {Name}@{Digest}")]
    public static partial void Collected(ILogger logger, string name, string digest);

    [LoggerMessage(EventId = 8803, Level = LogLevel.Information, Message = "Deleted {Count} blobs that no image needs")]
    public static partial void Swept(ILogger logger, int count);

    [LoggerMessage(
        EventId = 8804,
        Level = LogLevel.Error,
        Message = "This manager's copy of blob {Digest} is corrupt: {Reason}. It will be replaced with another manager's copy")]
    public static partial void Corrupt(ILogger logger, string digest, string reason);

    [LoggerMessage(EventId = 8805, Level = LogLevel.Warning, Message = "The disk is too full for blob {Digest}: {Reason}")]
    public static partial void DiskFull(ILogger logger, string digest, string reason);

    [LoggerMessage(EventId = 8806, Level = LogLevel.Warning, Message = "Failed to replicate {Count} blobs of images: {Reason}")]
    public static partial void NotReplicated(ILogger logger, int count, string reason);

    [LoggerMessage(EventId = 8807, Level = LogLevel.Warning, Message = "Problem with the cluster's images: {Problem}")]
    public static partial void Problem(ILogger logger, string problem);

    [LoggerMessage(EventId = 8808, Level = LogLevel.Warning, Message = "The upload of blob {Digest} failed: {Reason}")]
    public static partial void UploadFailed(ILogger logger, string digest, string reason);

    [LoggerMessage(EventId = 8809, Level = LogLevel.Warning, Message = "Failed to verify blob {Digest}: {Reason}")]
    public static partial void NotScrubbed(ILogger logger, string digest, string reason);

    [LoggerMessage(EventId = 8810, Level = LogLevel.Warning, Message = "Blob {Digest} is readable again: check this manager's disk")]
    public static partial void Reinstated(ILogger logger, string digest);
}
