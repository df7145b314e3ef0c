using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Connection;

namespace Swarmctl.Gui;

/// <summary>The flags that say what a task's programs may do on the user's screen.</summary>
internal static class ScreenFlags
{
    private static readonly Option<bool> Compress = new("--compress")
    {
        Description = "Compress what the programs draw (default: if they run on another machine)",
    };

    private static readonly Option<bool> NoClipboard = new("--no-clipboard")
    {
        Description = "Keep the clipboard from the programs, and theirs from the desktop",
    };

    private static readonly Option<bool> TakeOver = new("--take-over")
    {
        Description = "Show the windows here although somebody else looks at them; they close there",
    };

    private static readonly Option<bool> Trust = new("--trust")
    {
        Description = "Let the programs do anything on the screen: read every key and window, and type",
    };

    private static readonly TimeSpan LongRoundTrip = TimeSpan.FromMilliseconds(20);

    public static readonly Option[] All = [Compress, NoClipboard, TakeOver, Trust];

    /// <summary>Finds the user's screen, before anything is started.</summary>
    public static Task<UserDisplay> OpenDisplayAsync(Session s, CancellationToken ct) =>
        UserDisplay.OpenAsync(s.Around, s.Flags.GetValue(Trust), !s.Flags.GetValue(NoClipboard), ct);

    /// <summary>Shows a task's windows until it ends, or cannot be shown any more.</summary>
    public static async Task<ViewerEnd> ShowAsync(Session s, UserDisplay display, SwarmTask task, CancellationToken ct)
    {
        bool compresses = await CompressesAsync(s, task, ct);
        bool isFar = await IsFarAsync(s, task, ct);
        using var viewer = new DisplayViewer(s, display, task.Id, s.Flags.GetValue(TakeOver), compresses, isFar);
        return await viewer.RunAsync(ct);
    }

    /// <summary>Shows a task's display in a browser until it is cancelled.</summary>
    public static async Task ShowInBrowserAsync(Session s, SwarmTask task, CancellationToken ct)
    {
        bool compresses = await CompressesAsync(s, task, ct);
        var page = new BrowserPage(s, task.Id, ObjectNames.ServiceAndSlot(task), compresses, !s.Flags.GetValue(NoClipboard));
        await page.RunAsync(ct);
    }

    // A program waits some hundred times for the screen before its window is there.
    private static async Task<bool> IsFarAsync(Session s, SwarmTask task, CancellationToken ct)
    {
        TimeSpan shortest = TimeSpan.MaxValue;
        Node? node = null;
        for (int i = 0; i < 2; i++)
        {
            long start = s.Time.GetTimestamp();
            node = (await s.Control.GetNodeAsync(new() { NodeId = task.NodeId }, cancellationToken: ct)).Node;
            shortest = s.Time.GetElapsedTime(start) is var elapsed && elapsed < shortest ? elapsed : shortest;
        }
        bool isFar = shortest > LongRoundTrip;
        if (isFar && node?.Description?.Engine?.Labels.ContainsKey(DisplayLabel.OfFarNode) != true)
        {
            s.Errors.WriteLine(
                $"An answer takes {shortest.TotalMilliseconds:0} ms, so windows will open slowly. Install nxagent on "
                + $"{node?.Description?.Hostname} to change that");
        }
        return isFar;
    }

    // Between machines, compressing costs less than sending; on one machine it is the other way round.
    private static async Task<bool> CompressesAsync(Session s, SwarmTask task, CancellationToken ct) => s.Has(Compress)
        ? s.Flags.GetValue(Compress)
        : SshConnection.IsFor(s.Connection.Socket)
            || await s.Names.NodeAsync(task.NodeId, ct) != Environment.MachineName;
}
