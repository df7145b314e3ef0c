using System.CommandLine;
using Skep.Bench.Commands;
using Skep.Bench.Shared;

namespace Skep.Bench.Display;

internal static class DisplayCommand
{
    public static Benchmark Create()
    {
        var modes = new Modes(
            ("draw", "x11perf's small requests, round trips and images, beside direct and socat connections"),
            ("windows", "time to a GTK window at 0, 50 and 100 ms RTT"),
            ("bytes", "Chromium's traffic to open and scroll a page, before and after compression"),
            ("exec", "run time of `exec … true`, compared with `docker exec` on the same engine"))
        {
            Arity = ArgumentArity.ZeroOrOne,
        };
        var roundsArgument = new Argument<int?>("rounds")
        {
            Description = "Rounds: 3 by default, and 20 for exec",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Benchmark("display", "GUI forwarding and exec, compared with ssh -X and docker exec")
        {
            modes,
            roundsArgument,
        };
        command.SetAction(async (parsed, _) =>
        {
            int? rounds = parsed.GetValue(roundsArgument);
            Machine.PrintLoad();
            await modes.RunAsync(
                parsed,
                ("draw", () => DrawBench.RunAsync(rounds ?? 3)),
                ("windows", () => WindowBench.RunAsync(rounds ?? 3)),
                ("bytes", ByteBench.RunAsync),
                ("exec", () => ExecBench.RunAsync(rounds ?? 20)));
        });
        return command;
    }
}
