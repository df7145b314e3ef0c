using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Problems;

namespace Skep.Manager.Tests.Dispatch;

public sealed class A_second_machine_with_a_nodes_identity
{
    private const string OtherAddress = "10.0.0.8:40000";

    [Fact]
    public async Task Is_refused_and_named_while_the_first_keeps_its_session()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        string session = (await f.OpenSession("n1", From("boot-1", "db-1")).FirstAsync("registration")).SessionId;

        OpenStream<SessionMessage> clone = f.OpenSession("n1", From("boot-2", "db-copy"), OtherAddress);
        await f.HeartbeatAsync("n1", session);
        await f.HeartbeatAsync("n1", session);
        f.Pass(1);

        Assert.Equal(StatusCode.AlreadyExists, (await clone.EndAsync("the refusal")).StatusCode);
        Assert.Equal(("db-1", "10.0.0.7"), (f.Node("n1").Description.Hostname, f.Node("n1").Status.Addr));
        await f.HeartbeatAsync("n1", session);
        Problem finding = Assert.Single(ClonedNodes.FindProblems(f.Store.CaptureLists(), f.Time.GetUtcNow()));
        Assert.Equal(
            "The machine db-copy at 10.0.0.8 has the identity of node db-1, which is running at 10.0.0.7, and was refused as a clone",
            finding.Describe().Summary);
        Assert.Empty(f.Store.Read(view => ClonedNodes.Recent(view, f.Time.GetUtcNow().AddHours(2))));
    }

    [Fact]
    public async Task Is_a_reboot_if_the_first_falls_silent_even_after_a_late_heartbeat()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        string session = (await f.OpenSession("n1", From("boot-1")).FirstAsync("registration")).SessionId;

        OpenStream<SessionMessage> rebooted = f.OpenSession("n1", From("boot-2"), OtherAddress);
        await f.HeartbeatAsync("n1", session);
        f.Pass(12);

        Assert.NotEqual(session, (await rebooted.FirstAsync("registration")).SessionId);
        Assert.Equal("10.0.0.8", f.Node("n1").Status.Addr);
        Assert.Empty(f.Store.Read(view => ClonedNodes.Recent(view, f.Time.GetUtcNow())));
    }

    [Fact]
    public async Task That_has_started_during_a_partition_is_refused_when_the_first_returns()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.OpenSession("n1", From("boot-1")).FirstAsync("registration");
        f.Pass(12);
        await f.OpenSession("n1", From("first boot of the copy"), OtherAddress).FirstAsync("the copy's registration");
        f.Pass(12);
        OpenStream<SessionMessage> copy = f.OpenSession("n1", From("boot-2", "db-copy"), OtherAddress);
        await copy.FirstAsync("the registration after its reboot");

        string session = (await f.OpenSession("n1", From("boot-1")).FirstAsync("the original's return")).SessionId;

        await copy.EndAsync("the end of the copy's session");
        OpenStream<SessionMessage> again = f.OpenSession("n1", From("boot-2", "db-copy"), OtherAddress);
        await f.HeartbeatAsync("n1", session);
        await f.HeartbeatAsync("n1", session);
        f.Pass(1);
        Assert.Equal(StatusCode.AlreadyExists, (await again.EndAsync("the refusal")).StatusCode);
        Assert.Equal("db-1", f.Node("n1").Description.Hostname);
    }

    [Fact]
    public async Task Registers_at_once_if_only_its_address_has_changed()
    {
        await using DispatchFixture f = await DispatchFixture.StartedAsync("n1");
        await f.OpenSession("n1", From("boot-1")).FirstAsync("registration");

        await f.OpenSession("n1", From("boot-1"), OtherAddress).FirstAsync("registration from the new address");

        Assert.Equal("10.0.0.8", f.Node("n1").Status.Addr);
    }

    private static SessionRequest From(string boot, string hostname = "db-1") =>
        new() { Description = new() { Hostname = hostname, Engine = new() { Labels = { [SkepMark.BootLabel] = boot } } } };
}
