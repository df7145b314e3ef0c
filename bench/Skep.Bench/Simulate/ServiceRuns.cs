using Skep.Simulation;

namespace Skep.Bench.Simulate;

/// <summary>Simulates the coordination service. Each method returns whether every invariant held.</summary>
internal static class ServiceRuns
{
    public static bool Replay(int seed, Mistake mistake)
    {
        try
        {
            var options = new ServiceOptions { Mistake = mistake, Trace = Console.WriteLine };
            Console.WriteLine(ServiceSimulation.Run(seed, options));
            return true;
        }
        catch (SimulationFailure e)
        {
            Console.WriteLine(e.Message);
            return false;
        }
    }

    public static bool Search(SeedSearch search, Mistake mistake)
    {
        var options = new ServiceOptions { Mistake = mistake };
        long answers = 0, events = 0, expired = 0, reconnects = 0;
        void Simulate(int seed)
        {
            ServiceRun run = ServiceSimulation.Run(seed, options);
            Interlocked.Add(ref answers, run.Answers);
            Interlocked.Add(ref events, run.Events);
            Interlocked.Add(ref expired, run.Expired);
            Interlocked.Add(ref reconnects, run.Reconnects);
        }

        return search.Run(
            Simulate,
            "simulate --coordination",
            () => $"{answers:N0} responses, {events:N0} events, {expired:N0} sessions expired, {reconnects:N0} reconnects");
    }
}
