using System.CommandLine;

namespace Skep.Bench.Fleet;

/// <summary>The flags of all modes.</summary>
internal sealed class Options(ParseResult parsed)
{
    private static readonly Option<int> NodesFlag = Number("--nodes", "Simulated nodes; each fits 160 tasks", 1_000, 1, 15_000);
    private static readonly Option<int> TasksFlag = Number("--tasks", "Tasks of all services together", 20_000, 20, 1_000_000);
    private static readonly Option<int> ReplicasFlag = Number("--replicas", "Tasks of each service", 100, 1, 1_000_000);
    private static readonly Option<int> NetworksFlag = Number("--networks", "Overlay networks, each service on one", 0, 0, 1_000);
    private static readonly Option<int> ManagersFlag = Number("--managers", "Skep's managers", 3, 1, 7);
    private static readonly Option<int> SecondsFlag = Number("--seconds", "How long a steady state is measured", 10, 1, 3_600);

    public static IEnumerable<Option> Flags => [NodesFlag, TasksFlag, ReplicasFlag, NetworksFlag, ManagersFlag, SecondsFlag];

    public int Nodes => parsed.GetValue(NodesFlag);

    public int Tasks => parsed.GetValue(TasksFlag);

    public int Replicas => parsed.GetValue(ReplicasFlag);

    public int Networks => parsed.GetValue(NetworksFlag);

    public int Managers => parsed.GetValue(ManagersFlag);

    public TimeSpan Window => TimeSpan.FromSeconds(parsed.GetValue(SecondsFlag));

    private static Option<int> Number(string name, string description, int otherwise, int min, int max) => new(name)
    {
        Description = description,
        Recursive = true,
        DefaultValueFactory = _ => otherwise,
        CustomParser = result =>
        {
            if (!int.TryParse(result.Tokens[0].Value, out int value) || value < min || value > max)
            {
                result.AddError($"{name} takes a number from {min} to {max}, not \"{result.Tokens[0].Value}\"");
            }
            return value;
        },
    };
}
