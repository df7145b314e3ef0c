namespace Skep.Acceptance.Coordination.Storms;

/// <summary>
/// Repeatedly kills the leader (-9) and restarts it. How long each server is down or leads is measured in observed changes, about 20 per
/// second.
/// </summary>
internal sealed class LeaderKills(SkepServers servers, StormPopulation population, Random random, Findings findings)
{
    private const int FewestKills = 2;
    private const int MaxChangesWhileDown = 30;
    private const int FewestChangesInReign = 4;
    private const int MaxChangesInReign = 150;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public int Kills { get; private set; }

    /// <param name="length">The duration; extended until the leader has been killed twice.</param>
    /// <param name="sessionTimeoutMs">Every fourth leader lives until a session has ended under it whose client was silent for
    /// so long.</param>
    public async Task RunAsync(TimeSpan length, int sessionTimeoutMs)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (Kills < FewestKills || TimeProvider.System.GetElapsedTime(began) < length)
        {
            Daemon leader = await servers.LeaderAsync();
            await leader.KillAsync();
            Kills++;
            findings.Note($"{leader.Name}, the leader, is killed");
            await population.SeesAsync(random.Next(1, MaxChangesWhileDown + 1));
            leader.Start();
            findings.Note($"{leader.Name} is started");
            await (Kills % 4 == 0 ? OutliveASilentClientAsync(sessionTimeoutMs) : population.SeesAsync(
                random.Next(FewestChangesInReign, MaxChangesInReign + 1)));
        }
    }

    private async Task OutliveASilentClientAsync(int timeoutMs)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using RawClient silent = await RawClient.ConnectAsync(servers.AddressOf(await servers.LeaderAsync()), timeout.Token, timeoutMs);
        try
        {
            await silent.BeSilentAsync(timeout.Token);
        }
        catch (OperationCanceledException e)
        {
            throw new TimeoutException(
                $"timed out after {Timeout.TotalSeconds:0} s: a session ends whose client is silent for {timeoutMs} ms", e);
        }
        findings.Note("a silent client's session is over");
    }
}
