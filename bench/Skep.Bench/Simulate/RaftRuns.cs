using Skep.Raft.Consensus;
using Skep.Simulation;
using RaftSimulation = Skep.Simulation.Simulation;

namespace Skep.Bench.Simulate;

/// <summary>Simulates Raft groups. Each method returns whether every invariant held.</summary>
internal static class RaftRuns
{
    public static bool Replay(int seed, CoreFaults faults, bool realLog)
    {
        try
        {
            RaftSimulation.Run(seed, new WorldOptions { Faults = faults, RealLog = realLog, Trace = Console.WriteLine });
            Console.WriteLine("every invariant held");
            return true;
        }
        catch (SimulationFailure e)
        {
            Console.WriteLine(e.Message);
            return false;
        }
    }

    public static bool Search(SeedSearch search, CoreFaults faults, bool realLog)
    {
        long steps = 0, answered = 0;
        void Simulate(int seed)
        {
            (long Steps, int Answered, ulong Committed, int Refusals) run =
                RaftSimulation.Run(seed, new WorldOptions { Faults = faults, RealLog = realLog });
            Interlocked.Add(ref steps, run.Steps);
            Interlocked.Add(ref answered, run.Answered);
        }

        return search.Run(
            Simulate,
            realLog ? "simulate --real-log" : "simulate",
            () => $"{steps:N0} steps, {answered:N0} operations completed");
    }
}
