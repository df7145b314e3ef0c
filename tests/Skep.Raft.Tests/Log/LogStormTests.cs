using CsCheck;
using Skep.Raft.Tests.Simulation;
using Skep.Simulation;

namespace Skep.Raft.Tests.Log;

[Slow]
public sealed class LogStormTests
{
    private static readonly int Storms = Seeds.For(120, 120, 3_000);

    [Fact]
    public void A_crash_at_any_write_loses_nothing_acknowledged_and_reuses_no_nonce() =>
        Gen.Int[0, int.MaxValue].ForAll(
            seed => new LogStorm(seed, SectorDisk.FaultKinds.None).Run(60), iter: Storms);

    [Fact]
    public void Full_disks_and_failed_syncs_in_between_lose_nothing_either() =>
        Gen.Int[0, int.MaxValue].ForAll(
            seed => new LogStorm(seed, SectorDisk.FaultKinds.Full | SectorDisk.FaultKinds.FailedSync).Run(60),
            iter: Storms);
}
