using System.Diagnostics;
using Skep.Networking.Firewalls;

namespace Skep.Networking.Tests.Firewalls;

/// <summary>A wrong "closed" keeps tasks off a working node, so whatever is not understood must count as open.</summary>
public sealed class Rules_of_other_firewalls
{
    [Theory]
    [InlineData("", true)]
    [InlineData("-A INPUT -i lo -j ACCEPT;-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT", true)]
    [InlineData("-A INPUT -m connmark --mark 0x50000000/0xfc000000 -m comment --comment skep -j ACCEPT", true)]
    [InlineData("-A INPUT -p udp -m udp --dport 80 -j ACCEPT", true)]
    [InlineData("-A INPUT -p tcp -m tcp ! --dport 80 -j ACCEPT", true)]
    [InlineData("-A INPUT -m comment --comment \"not -j ACCEPT\" -j LOG", true)]
    [InlineData("-A INPUT -j REJECT --reject-with icmp-host-prohibited;-A INPUT -p tcp --dport 80 -j ACCEPT", true)]
    [InlineData("-A INPUT -g mine;-A INPUT -j ACCEPT", true)]
    [InlineData("-A INPUT -s 10.0.0.0/8 -j ACCEPT", true)]
    [InlineData("-A INPUT -s 10.0.0.0/8 -j mine;-A mine -p tcp --dport 80 -j ACCEPT", false)]
    [InlineData("-A INPUT -p tcp -m multiport --dports 22,70:90 -j ACCEPT", false)]
    [InlineData("-A INPUT -i eth+ -j ACCEPT", false)]
    [InlineData("-A INPUT -m set --match-set friends src -j ACCEPT", false)]
    [InlineData("-A INPUT -m recent --update --seconds 30 -j DROP;-A INPUT -j ACCEPT", false)]
    [InlineData("-A INPUT -j mine;-A mine -m addrtype --dst-type LOCAL -j RETURN;-A mine -j DROP;-A INPUT -j ACCEPT", false)]
    public void Of_iptables_close_a_public_port(string rules, bool isClosed)
    {
        var firewall = new HostFirewall($"-P INPUT DROP\n-N mine\n{rules.Replace(';', '\n')}\n", []);

        Assert.Equal(isClosed, firewall.FindClosing(80, "tcp", "eth0", isPublic: true) is not null);
    }

    [Theory]
    [Needs(Need.Root, "nftables")]
    [InlineData("ct state established,related accept; iif lo accept; icmp type echo-request accept; tcp dport 22 accept", true)]
    [InlineData("ct state vmap { established : accept, invalid : drop }; ip protocol icmp accept", true)]
    [InlineData("ct mark & 0xfc000000 == 0x50000000 accept", true)]
    [InlineData("counter reject; udp dport 4789 accept", true)]
    [InlineData("udp dport { 53, 4000-5000 } accept", false)]
    [InlineData("meta l4proto { tcp, udp } th dport 4789 accept", false)]
    [InlineData("udp dport @ports accept", false)]
    [InlineData("udp dport > 1024 accept", false)]
    [InlineData("ip saddr 10.0.0.0/8 accept", false)]
    [InlineData("iifname vmap { eth0 : accept }", false)]
    [InlineData("iifname != wan0 accept", false)]
    [InlineData("limit rate over 10/second drop; accept", false)]
    [InlineData("iifname eth0 jump { udp dport 4789 accept; }", false)]
    [InlineData("meta l4proto . th dport { udp . 4789 } accept", false)]
    public async Task Of_nftables_close_the_tunnels_port(string rules, bool isClosed) =>
        Assert.Equal(isClosed, (await LoadAsync("input", rules)).FindClosing(4789, "udp", "eth0", isPublic: false) is not null);

    [Theory]
    [Needs(Need.Root, "nftables")]
    [InlineData("iifname docker0 accept", true, true)]
    [InlineData("iifname \"sk-b*\" accept", false, true)]
    [InlineData("iifname sk-b1001 accept", false, true)]
    [InlineData("ct status dnat accept", false, false)]
    [InlineData("ip daddr 10.0.0.0/8 accept", false, false)]
    [InlineData("ct mark & 0xfc000000 == 0x50000000 accept", false, false)]
    public async Task Of_nftables_block_forwarding(string rules, bool blocksNetworks, bool blocksIngress)
    {
        HostFirewall firewall = await LoadAsync("forward", rules);

        Assert.Equal((blocksNetworks, blocksIngress), (firewall.FindBlockingNetworks().Any(), firewall.FindBlockingIngress().Any()));
    }

    // As the real nft lists them, in a network namespace of their own.
    private static async Task<HostFirewall> LoadAsync(string hook, string rules)
    {
        string table = $$"""
            table inet mine {
                set ports { type inet_service; }
                chain mine { type filter hook {{hook}} priority 0; policy drop; {{rules}}; }
            }
            """;
        string[] command = ["--net", "sh", "-ec", "echo \"$0\" | nft -f -; nft --json --terse list table inet mine", table];
        using Process nft = Process.Start(new ProcessStartInfo("unshare", command) { RedirectStandardOutput = true })!;
        return new("", [await nft.StandardOutput.ReadToEndAsync()]);
    }
}
