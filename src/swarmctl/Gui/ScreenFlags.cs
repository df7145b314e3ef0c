using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Connection;

namespace Swarmctl.Gui;

/// <summary>The flags that control what a task's applications may do on the user's display.</summary>
internal static class ScreenFlags
{
    private static readonly Option<bool> Compress = new("--compress")
    {
        Description = "Compress the X11 traffic (default: if the task runs on another machine)",
    };

    private static readonly Option<bool> NoClipboard = new("--no-clipboard")
    {
        Description = "Do not share the clipboard in either direction",
    };

    private static readonly Option<bool> NoNxAgent = new("--no-nxagent")
    {
        Description = "Do not use nxagent on a high-latency link; OpenGL applications do not work with it",
    };

    private static readonly Option<bool> TakeOver = new("--take-over")
    {
        Description = "Disconnect the current viewer and show the windows here",
    };

    private static readonly Option<bool> Trust = new("--trust")
    {
        Description = "Give the applications full access to the display: they can read all keystrokes and windows, and send input",
    };

    private static readonly TimeSpan LongRoundTrip = TimeSpan.FromMilliseconds(20);

    public static readonly Option[] All = [Compress, NoClipboard, NoNxAgent, TakeOver, Trust];

    /// <summary>Finds the user's screen, before anything is started.</summary>
    public static Task<UserDisplay> OpenDisplayAsync(Session s, CancellationToken ct) =>
        UserDisplay.OpenAsync(s.Around, s.Flags.GetValue(Trust), !s.Flags.GetValue(NoClipboard), ct);

    /// <summary>Shows a task's windows until it ends, or cannot be shown any more.</summary>
    public static async Task<ViewerEnd> ShowAsync(Session s, UserDisplay display, SwarmTask task, CancellationToken ct)
    {
        bool compresses = await CompressesAsync(s, task, ct);
        bool isFar = !s.Flags.GetValue(NoNxAgent) && await IsFarAsync(s, task, ct);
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

    // An application needs several hundred round trips before its window appears.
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
                $"The round-trip time is {shortest.TotalMilliseconds:0} ms, so windows will open slowly. Install nxagent on "
                + $"{node?.Description?.Hostname} to speed this up");
        }
        else if (isFar && s.Around.IsTerminal())
        {
            s.Errors.WriteLine($"The round-trip time is {shortest.TotalMilliseconds:0} ms, so nxagent is used. OpenGL needs --no-nxagent");
        }
        return isFar;
    }

    // Between machines, compressing costs less than sending; on one machine it is the other way round.
    private static async Task<bool> CompressesAsync(Session s, SwarmTask task, CancellationToken ct) => s.Has(Compress)
        ? s.Flags.GetValue(Compress)
        : SshConnection.IsFor(s.Connection.Socket)
            || await s.Names.NodeAsync(task.NodeId, ct) != Environment.MachineName;
}
