namespace Skep.Bench.Coordination;

/// <summary>A row of the throughput table.</summary>
/// <param name="Name">The row's label.</param>
/// <param name="Mode">The load client's mode.</param>
/// <param name="Outstanding">The number of requests in flight.</param>
/// <param name="Followers">Whether clients connect only to followers.</param>
internal sealed record Rate(string Name, string Mode, int Outstanding, bool Followers = false)
{
    public static readonly Rate PlainGet = new("get 128 B from followers", "get", 512, Followers: true);

    /// <summary>Skep with linearizable reads, compared with ZooKeeper's <see cref="PlainGet"/>.</summary>
    public static readonly Rate LinearizableGet = PlainGet with { Name = "linearizable get" };

    public static readonly Rate[] All =
    [
        new("set 128 B", "set", 1),
        new("set 128 B", "set", 64),
        new("set 128 B", "set", 512),
        new("create sequential ephemeral", "create", 64),
        PlainGet,
        LinearizableGet,
        new("mix 1 set : 9 gets", "mix", 512),
    ];
}
