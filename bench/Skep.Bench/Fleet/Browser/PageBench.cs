using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet.Browser;

/// <summary>Measures the console's time to first paint and its CPU usage.</summary>
internal sealed class PageBench(Chromium browser, Uri console, Target managers, CancellationToken ct)
{
    private const int Loads = 7;
    private const string HasData = "document.querySelector('main h1') && !document.querySelector('[aria-busy=true]')";
    private const string FirstPicture = "performance.getEntriesByName('first-picture')[0]";

    private const string BytesBeforeIt =
        $"performance.getEntries().filter(e => e.responseEnd <= {FirstPicture}.startTime).reduce((sum, e) => sum + e.transferSize, 0)";

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    public Task LogInAsync(string link) => browser.OpenAsync(link, until: FirstPicture);

    /// <summary>Loads the cluster's page several times, logged in and without a cache.</summary>
    public async Task<string> FirstPictureAsync()
    {
        await browser.SendAsync("Network.enable");
        await browser.SendAsync("Network.setCacheDisabled", new { cacheDisabled = true });
        List<double> ms = [], http = [], webSocket = [];
        for (int i = 0; i < Loads; i++)
        {
            long before = browser.WebSocketBytes;
            await browser.OpenAsync(console.AbsoluteUri, until: FirstPicture);
            webSocket.Add(browser.WebSocketBytes - before);
            ms.Add((await browser.EvaluateAsync($"{FirstPicture}.startTime")).GetDouble());
            http.Add((await browser.EvaluateAsync(BytesBeforeIt)).GetDouble());
        }
        await browser.SendAsync("Network.disable");
        await browser.OpenAsync(Chromium.Blank);
        return $"median of {Loads}: {Machine.Median(ms):0} ms (max {ms.Max():0}); {Machine.Median(http) / 1000:0.0} KB by HTTP, "
            + $"compressed, and {Machine.Median(webSocket) / 1000:0.0} KB by WebSocket";
    }

    /// <summary>Keeps a page open, and measures all processes of the browser and all managers.</summary>
    /// <param name="route">The page; null for an empty tab.</param>
    /// <param name="time">How long to measure.</param>
    public async Task<string> KeepOpenAsync(string? route, TimeSpan time)
    {
        await (route is null ? browser.OpenAsync(Chromium.Blank) : browser.OpenAsync($"{console}#/{route}", until: HasData));
        await Task.Delay(Settling, ct);
        Dictionary<int, double> browserBefore = await browser.CpuSecondsAsync();
        double managersBefore = managers.Pids.Sum(Machine.CpuSeconds);
        var clock = Stopwatch.StartNew();
        await Task.Delay(time, ct);
        double ofBrowser = (await browser.CpuSecondsAsync()).Sum(p => p.Value - browserBefore.GetValueOrDefault(p.Key));
        double ofManagers = managers.Pids.Sum(Machine.CpuSeconds) - managersBefore;
        return $"of a core: browser {ofBrowser / clock.Elapsed.TotalSeconds:P1}, managers {ofManagers / clock.Elapsed.TotalSeconds:P1}";
    }
}
