using Skep.Node;
using Swarmd.Install;

namespace Swarmd.Tests;

/// <summary><c>swarmd install</c> reports the result of its own attempt to start the daemon.</summary>
public sealed class A_start_by_systemd
{
    [Fact]
    public async Task Succeeds_although_an_earlier_attempt_kept_restarting()
    {
        var unit = new Unit { IsEnabled = true, State = "activating", Restarts = 7 };

        await StartAsync(unit);

        Assert.Equal(("active", true), (unit.State, unit.IsEnabled));
    }

    [Fact]
    public async Task That_fails_at_the_first_installation_leaves_the_unit_stopped_and_disabled()
    {
        var unit = new Unit { DaemonFails = true };

        NodeStartException error = await Assert.ThrowsAsync<NodeStartException>(() => StartAsync(unit));

        Assert.StartsWith(
            "swarmd failed to start, and its service stays disabled. Its last log lines:\nthis attempt\n",
            error.Message,
            StringComparison.Ordinal);
        Assert.Equal(("inactive", false), (unit.State, unit.IsEnabled));
    }

    [Fact]
    public async Task That_fails_on_an_installed_node_leaves_the_unit_trying()
    {
        var unit = new Unit { IsEnabled = true, DaemonFails = true };

        await Assert.ThrowsAsync<NodeStartException>(() => StartAsync(unit));

        Assert.Equal(("activating", true), (unit.State, unit.IsEnabled));
    }

    private static Task StartAsync(Unit unit) =>
        new SystemdService(unit.RunAsync).StartAsync("/usr/bin", TestContext.Current.CancellationToken);

    /// <summary>A unit as systemd keeps it: a queued start begins only later, and the count of restarts stays until it does.</summary>
    private sealed class Unit
    {
        private int? _queriesUntilStart;

        public bool DaemonFails { get; init; }

        public bool IsEnabled { get; set; }

        public string State { get; set; } = "inactive";

        public int Restarts { get; set; }

        public Task<(int, string)> RunAsync(string program, string[] arguments, CancellationToken ct) => Task.FromResult(
            (0, program == "systemctl" ? Systemctl(arguments)
                : arguments.Any(static a => a.StartsWith("--since=@", StringComparison.Ordinal)) ? "this attempt"
                : "an earlier attempt\nthis attempt"));

        private string Systemctl(string[] arguments)
        {
            switch (arguments)
            {
                case ["show", .., var property, _]:
                    if (--_queriesUntilStart == 0)
                    {
                        (State, Restarts) = DaemonFails ? ("activating", 1) : ("active", 0);
                    }
                    return property == "ActiveState" ? State : property == "NRestarts" ? $"{Restarts}" : IsEnabled ? "enabled" : "disabled";
                case ["enable", ..]:
                    IsEnabled = true;
                    break;
                case ["disable", "--now", ..]:
                    (IsEnabled, State) = (false, "inactive");
                    break;
                case ["stop", _]:
                    State = "inactive";
                    break;
                case ["reset-failed", _]:
                    Restarts = 0;
                    break;
                case ["start", "--no-block", _]:
                    _queriesUntilStart = 3;
                    break;
                default:
                    throw new InvalidOperationException($"unexpected: systemctl {string.Join(' ', arguments)}");
            }
            return "";
        }
    }
}
