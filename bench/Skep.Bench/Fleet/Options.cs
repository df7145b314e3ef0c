using System.CommandLine;
using Skep.Bench.Commands;

namespace Skep.Bench.Fleet;

/// <summary>The flags of all modes.</summary>
internal sealed class Options(ParseResult parsed)
{
    private static readonly Option<int> NodesFlag =
        Inputs.Flag("--nodes", "Simulated nodes; each fits 160 tasks", 1_000, 1, 15_000);

    private static readonly Option<int> TasksFlag =
        Inputs.Flag("--tasks", "Tasks of all services together", 20_000, 20, 1_000_000);

    private static readonly Option<int> ReplicasFlag =
        Inputs.Flag("--replicas", "Tasks of each service", 100, 1, 1_000_000);

    private static readonly Option<int> NetworksFlag =
        Inputs.Flag("--networks", "Overlay networks, each service on one", 0, 0, 1_000);

    private static readonly Option<int> ManagersFlag =
        Inputs.Flag("--managers", "Skep's managers", 3, 1, 7);

    private static readonly Option<int> SecondsFlag =
        Inputs.Flag("--seconds", "How long a steady state is measured", 10, 1, 3_600);

    public static IEnumerable<Option> Flags => [NodesFlag, TasksFlag, ReplicasFlag, NetworksFlag, ManagersFlag, SecondsFlag];

    public int Nodes => parsed.GetValue(NodesFlag);

    public int Tasks => parsed.GetValue(TasksFlag);

    public int Replicas => parsed.GetValue(ReplicasFlag);

    public int Networks => parsed.GetValue(NetworksFlag);

    public int Managers => parsed.GetValue(ManagersFlag);

    public TimeSpan Window => TimeSpan.FromSeconds(parsed.GetValue(SecondsFlag));
}
