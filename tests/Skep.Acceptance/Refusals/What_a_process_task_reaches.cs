namespace Skep.Acceptance.Refusals;

/// <summary>A task on a manager calls that manager's own ports and sockets, as docs/operating/task-access.md lists them.</summary>
public sealed class What_a_process_task_reaches
{
    private const string Subscribe =
        """{"type":"SUBSCRIBE","subscribe":{"framework_info":{"user":"daemon","name":"of-a-task","role":"bank"}}}""";

    private int _tasks;

    [Fact]
    public async Task Is_what_any_client_reaches_once_a_user_is_below_administrator()
    {
        string[] listeners = ["--streams", "--streams-peers", "--coordination", "--offers", "--console", "--listen-metrics"];
        await using SkepCluster c = await SkepCluster.StartAsync(
            workers: 0, flags: [.. listeners.SelectMany(flag => new[] { flag, $"127.0.0.1:{Ports.Free()}" })]);
        string At(string flag) => c.Manager.Flag(flag);
        string offers = $"http://{At("--offers")}";
        string subscribe = $"curl -si -m 5 -H 'Content-Type: application/json' -d '{Subscribe}' {offers}/api/v1/scheduler";
        string password = "";
        await c.WrittenAsync(async () => password = (await c.OkAsync("user", "add", "ann")).Trim());
        await c.WrittenAsync(() => c.OkAsync("streams", "create", "orders", "--server", At("--streams")));

        // A user without a role controls no task.
        Assert.Contains("SUBSCRIBED", await InTaskAsync(c, subscribe), StringComparison.Ordinal);

        await c.OkAsync("user", "role", "ann", "operator", "--label", "team=shop");

        Assert.Matches("(?s)401 Unauthorized.*a role below administrator.*swarmctl user add", await InTaskAsync(c, subscribe));
        await Wait.Until("the refusal is logged", () => c.Manager.Log.Contains("the loopback requires a login", StringComparison.Ordinal));
        string seen = await InTaskAsync(c, $$"""
            status() { curl -s -m 30 -o /dev/null -w '%{http_code}' "$@"; }
            echo "as ann: $({{subscribe}} -m 30 -u 'ann:{{password}}' | tail -n 1)"
            echo "operator API: $(status {{offers}}/master/state)"
            echo "console: $(status -H 'Content-Type: application/json' -d '{}' http://{{At("--console")}}/api/v1/Control/ListNodes)"
            echo "control socket: $(status --unix-socket {{c.Socket}} http://localhost/ || echo " $?")"
            echo "state directory: $(ls {{c.Manager.StateDirectory}} 2>&1 | sed 's/.*: //')"
            echo "broker port: $(kcat -b {{At("--streams-peers")}} -L -m 2 >/dev/null 2>&1 || echo refused)"
            echo honey | kcat -b {{At("--streams")}} -P -t orders
            echo "streams: $(kcat -b {{At("--streams")}} -C -t orders -c 1 -q)"
            echo "coordination: $(printf ruok | curl -s -m 30 telnet://{{At("--coordination")}})"
            echo "sessions: $(printf dump | curl -s -m 30 telnet://{{At("--coordination")}})"
            curl -s -m 30 http://{{At("--listen-metrics")}}/metrics | grep ^skep_offers_loopback_refusals_total
            """);

        Assert.All(
            [
                "as ann: ann may not use the role bank", "operator API: 401", "console: 401", "control socket: 000 7",
                "state directory: Permission denied", "broker port: refused", "streams: honey", "coordination: imok",
                "sessions: dump is not executed", @"skep_offers_loopback_refusals_total\S* 2",
            ],
            line => Assert.Matches(line, seen));
    }

    [Fact]
    public async Task Is_not_the_join_token_on_a_daemons_command_line()
    {
        await using SkepCluster c = await SkepCluster.StartAsync(workers: 1);

        string seen = await InTaskAsync(c, $"xargs -0 </proc/{c.Daemons[1].Pid}/cmdline");

        Assert.Contains("--join-token ****", seen, StringComparison.Ordinal);
        Assert.DoesNotContain("SWMTKN", seen, StringComparison.Ordinal);
    }

    private async Task<string> InTaskAsync(SkepCluster c, string script)
    {
        string name = $"caller-{++_tasks}", output = "";
        await c.CreateAsync(name, $"{script}\necho; echo finished; exec sleep 100000");
        await Wait.Until(
            $"the script of {name} has finished",
            async () => (output = (await c.CtlAsync("service", "logs", name)).Output).Contains("finished", StringComparison.Ordinal),
            async () => output + await c.LogsAsync());
        return output;
    }
}
