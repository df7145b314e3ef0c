namespace Skep.Bench.Coordination;

/// <summary>The selected contenders and the load client.</summary>
internal sealed record Rig(Options Options, LoadProgram Load, CancellationToken Ct)
{
    /// <summary>Starts the contenders, Skep first, and waits until they are ready.</summary>
    public async Task<Contenders> StartAsync(int members, bool linearizable = false)
    {
        var contenders = new Contenders();
        try
        {
            if (Options.RunsSkep)
            {
                contenders.Add(await Ours.StartAsync(Options.Bin, members, linearizable: false, Ct));
                if (linearizable)
                {
                    contenders.Add(await Ours.StartAsync(Options.Bin, members, linearizable: true, Ct));
                }
            }
            if (Options.RunsZooKeeper)
            {
                contenders.Add(new ZooKeeper(members));
            }
            foreach (Contender contender in contenders)
            {
                await contender.ReadyAsync(Load, Ct);
            }
            return contenders;
        }
        catch
        {
            await contenders.DisposeAsync();
            throw;
        }
    }
}

/// <summary>Contenders that are disposed together.</summary>
internal sealed class Contenders : List<Contender>, IAsyncDisposable
{
    public async ValueTask DisposeAsync()
    {
        foreach (Contender contender in this)
        {
            await contender.DisposeAsync();
        }
    }
}
