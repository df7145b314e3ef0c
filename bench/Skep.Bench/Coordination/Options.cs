namespace Skep.Bench.Coordination;

/// <summary>The flags of <see cref="CoordinationCommand"/>.</summary>
internal sealed record Options(
    int Rounds,
    double Seconds,
    int Kills,
    int Sessions,
    int Nodes,
    int NodeBytes,
    int Clients,
    string Client,
    string? Bin,
    string? Only)
{
    public bool RunsSkep => Only is null or "skep";

    public bool RunsZooKeeper => Only is null or "zookeeper";

    /// <summary>One copy of the options per contender.</summary>
    public IEnumerable<Options> OneByOne() => ((string[])["skep", "zookeeper"])
        .Where(name => Only is null || Only == name)
        .Select(name => this with { Only = name });
}
