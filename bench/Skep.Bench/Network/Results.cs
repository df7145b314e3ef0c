using Skep.Bench.Shared;

namespace Skep.Bench.Network;

/// <summary>Measures alternatives in turns, and prints each round and the medians.</summary>
internal static class Results
{
    /// <param name="columns">The last one is the peer, with which the others are compared.</param>
    public static async Task InTurnsAsync(string title, int rounds, IEnumerable<(string Name, Func<Task<double>> Measure)> columns)
    {
        (string Name, Func<Task<double>> Measure, List<double> Values)[] all =
            [.. columns.Select(static c => (c.Name, c.Measure, new List<double>()))];
        static void Print(string first, IEnumerable<string> cells, string last = "") =>
            Console.WriteLine($"{first,-8}{string.Concat(cells.Select(static cell => $"{cell,20}"))}{last,8}".TrimEnd());

        Console.WriteLine(title);
        Print("round", all.Select(static c => c.Name), "load");
        for (int round = 1; round <= rounds; round++)
        {
            foreach ((_, Func<Task<double>> measure, List<double> values) in round % 2 == 1 ? all : Enumerable.Reverse(all))
            {
                values.Add(await measure());
            }
            Print($"{round}", all.Select(static c => $"{c.Values[^1]:N1}"), Machine.Load);
        }
        Print("median", all.Select(static c => $"{Machine.Median(c.Values):N1}"));
        Print("ratio", all.Select(c => $"{Machine.Median(c.Values) / Machine.Median(all[^1].Values):0.00}"));
    }

    public static Task InTurnsAsync(string title, int rounds, Rig rig, Func<Contender, Task<double>> measure) =>
        InTurnsAsync(title, rounds, rig.Contenders.Select(c => (c.Name, (Func<Task<double>>)(() => measure(c)))));

    /// <summary>The number that follows a label in a tool's output.</summary>
    public static double NumberAfter(string label, string output) =>
        output.Split(label, 2) is [_, string rest] && double.TryParse(rest.TrimStart().Split(' ', '\n')[0], out double number)
            ? number
            : throw new InvalidOperationException($"expected a number after \"{label}\" in:\n{output}");
}
