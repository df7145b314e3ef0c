namespace Skep.Compose.Tests.Translation;

public sealed class Keys_for_one_machine
{
    private const string Subnet = "networks:\n  default: {ipam: {config: [{subnet: 172.20.0.0/24}]}}\n";

    [Theory]
    [InlineData("pid: host\nipc: host", "skep.host-namespaces", "ipc,pid")]
    [InlineData("runtime: nvidia", "skep.runtime", "nvidia")]
    [InlineData("device_cgroup_rules: ['c 188:* rwm']", "skep.device-rules", "c 188:* rwm")]
    [InlineData("gpus: all", "skep.device-requests", "capabilities=gpu count=all")]
    [InlineData("gpus: [{driver: nvidia, device_ids: ['0', '2']}]", "skep.device-requests", "capabilities=gpu driver=nvidia ids=0+2")]
    [InlineData("pull_policy: never", "skep.pull", "never")]
    public void Become_labels(string keys, string label, string value) =>
        Assert.Equal(value, Translated.OfWeb(keys).Web.Annotations.Labels[label]);

    [Theory]
    [InlineData("device_cgroup_rules: ['c 188 rwm']", "c 188:* rwm")]
    [InlineData("runtime: ../sh", "the name of a runtime")]
    [InlineData("pid: 'container:abc'", "expected host")]
    [InlineData("network_mode: 'container:abc'", "expected host, bridge, none or service:NAME")]
    public void Are_refused_with_what_is_expected(string keys, string error) =>
        Assert.Contains(error, Assert.Single(Translated.OfWeb(keys).Errors), StringComparison.Ordinal);

    [Fact]
    public void Include_a_network_with_dots() => Assert.Equal(
        "shop_meet-jitsi",
        Translated.OfWeb("networks: [meet.jitsi]", rest: "networks:\n  meet.jitsi:\n").Web.Task.Networks[0].Target);

    [Fact]
    public void Include_a_fixed_address_which_the_network_sets_aside()
    {
        var result = Translated.OfWeb("networks: {default: {ipv4_address: 172.20.0.2}}", rest: Subnet);

        Assert.Equal(["172.20.0.2"], result.Web.Task.Networks[0].Addresses);
        Assert.Equal(["172.20.0.2"], result.Stack.Networks[0].Ipam.Configs[0].Reserved.Values);
    }

    [Theory]
    [InlineData("172.20.0.2", "scale: 2", "one task at a time")]
    [InlineData("172.20.0.2", "deploy: {update_config: {order: start-first}}", "one task at a time")]
    [InlineData("172.20.0.1", "", "its gateway")]
    [InlineData("172.21.0.2", "", "outside its subnets")]
    [InlineData("172.20.0.9", "", "belongs to service shop_db")]
    [InlineData("'fd00::2'", "", "the other IP version")]
    public void Exclude_a_fixed_address_that_cannot_work(string address, string keys, string error)
    {
        const string Other = "  db: {image: redis, networks: {default: {ipv4_address: 172.20.0.9}}}\n";

        var result = Translated.OfWeb($"networks: {{default: {{ipv4_address: {address}}}}}\n{keys}", rest: Other + Subnet);

        Assert.Contains(error, Assert.Single(result.Errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Include_the_network_of_another_service_also_through_a_third()
    {
        var result = Translated.OfWeb(
            "network_mode: service:proxy", rest: "  proxy: {image: a, network_mode: 'service:vpn'}\n  vpn: {image: b}\n");

        Assert.Equal("shop_vpn", result.Web.Annotations.Labels["skep.network-of"]);
        Assert.Empty(result.Web.Task.Networks);
    }

    [Theory]
    [InlineData("ports: [80]", "", "cannot have ports of its own")]
    [InlineData("hostname: web", "", "cannot have a host name of its own")]
    [InlineData("", "scale: 2", "with one replica")]
    public void Exclude_a_shared_network_that_cannot_work(string keys, string ofOwner, string error)
    {
        var result = Translated.OfWeb($"network_mode: service:vpn\n{keys}", rest: $"  vpn:\n    image: b\n    {ofOwner}\n");

        Assert.Contains(error, Assert.Single(result.Errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("restart: always", true)]
    [InlineData("deploy: {replicas: 1}", false)]
    public void Have_the_defaults_of_Compose_in_a_file_without_deploy(string keys, bool expected) =>
        Assert.Equal(expected, Translated.OfWeb(keys, rest: "  db: {image: redis}\n").Stack.HasComposeDefaults);
}
