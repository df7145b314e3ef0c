using Skep.Specs;
using Swarmctl.Connection;

namespace Swarmctl.Images;

/// <summary>Prints a line for each layer of a push. A terminal also shows what the push is doing.</summary>
internal sealed class PushProgress(Session s, LocalImage image, bool isSilent)
{
    private const string ClearLine = "\r\e[K";

    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(100);

    private readonly bool _redraws = !isSilent && s.Around.IsTerminal();
    private readonly HashSet<string> _reported = [];
    private long _drawnAt;

    public void Present(string digest) => Report(digest, "already in the cluster");

    public void Sent(string digest, long sizeBytes) => Report(digest, $"pushed {AmountText.Size(sizeBytes)}");

    public void Sending(string digest, long sentBytes, long sizeBytes)
    {
        if (_redraws && image.Layers.Contains(digest) && s.Time.GetElapsedTime(_drawnAt) >= RedrawInterval)
        {
            _drawnAt = s.Time.GetTimestamp();
            Status($"{NameOf(digest)}: {AmountText.Size(sentBytes)} of {AmountText.Size(sizeBytes)}");
        }
    }

    /// <summary>Replaces the terminal's last line; an empty text clears it.</summary>
    public void Status(string text)
    {
        if (_redraws)
        {
            s.Output.Write(ClearLine + text);
            s.Output.Flush();
        }
    }

    private void Report(string digest, string outcome)
    {
        if (!isSilent && image.Layers.Contains(digest) && _reported.Add(digest))
        {
            Status("");
            s.Output.WriteLine($"{NameOf(digest)}: {outcome}");
            s.Output.Flush();
        }
    }

    private string NameOf(string digest) =>
        $"Layer {image.Layers.TakeWhile(layer => layer != digest).Count() + 1}/{image.Layers.Count} {ImageCommands.ShortId(digest)}";
}
