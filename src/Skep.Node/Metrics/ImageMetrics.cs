using System.Diagnostics.Metrics;
using Skep.Manager.Images;

namespace Skep.Node.Metrics;

/// <summary>A manager's metrics on the cluster's images.</summary>
internal static class ImageMetrics
{
    public static void AddTo(Meter meter, ImageParts images, Func<bool> isLeading)
    {
        OfLeader("skep.images.stored", static c => c.Images, "Images in the cluster");
        OfLeader("skep.images.under_replicated", static c => c.UnderReplicated, "Images with too few copies on managers that respond");
        OfLeader("skep.images.unavailable", static c => c.Unavailable, "Images with a blob that no responding manager has");
        meter.CreateObservableGauge("skep.images.missing_blobs", () => images.MissingBlobs, description: "Blobs that this manager lacks");
        meter.CreateObservableGauge(
            "skep.images.corrupt_blobs", () => images.CorruptBlobs, description: "This manager's corrupt blobs that are not replaced yet");
        meter.CreateObservableGauge(
            "skep.images.disk_full", () => images.IsDiskFull ? 1 : 0, description: "1 if this manager recently lacked space for a blob");

        void OfLeader(string name, Func<ImageCounts, int> count, string description) =>
            meter.CreateObservableGauge(name, () => isLeading() ? count(images.Counts) : 0, description: description);
    }
}
