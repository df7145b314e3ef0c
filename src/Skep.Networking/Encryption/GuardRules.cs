using Skep.Networking.Model;
using Skep.V1;

namespace Skep.Networking.Encryption;

/// <summary>
/// The nftables table that keeps tunnel packets inside WireGuard, and everything else out of it. It is apart from Skep's other table,
/// which exists only while a task or port needs it, and which earlier releases replace. Pure.
/// </summary>
internal static class GuardRules
{
    public const string Name = "skep_encryption";

    /// <summary>Deletes the table, whether or not it exists.</summary>
    public const string Delete = $"table inet {Name}\ndelete table inet {Name}\n";

    private const string Link = $"\"{Reserved.WireGuardLink}\"";

    /// <summary>One transaction that replaces the table.</summary>
    public static string Script(EncryptionPlan plan)
    {
        int ownPort = plan.TunnelPorts[0];
        bool isRequired = plan.Settings.Phase == EncryptionPhase.Require;
        string plainInput = isRequired ? $"udp dport {ownPort} counter drop" : "";

        // Containers may use the tunnel ports among themselves.
        string plainOutput = isRequired
            ? $"udp dport {{ {string.Join(", ", plan.TunnelPorts)} }} oifname != \"{Reserved.LinkPrefix}*\" "
                + "fib saddr type local counter drop"
            : "";
        return $$"""
            {{Delete}}table inet {{Name}} {
                chain input {
                    type filter hook input priority -20
                    iifname {{Link}} goto from_peer
                    iifname != "lo" ip saddr {{plan.Subnet}} drop
                    iifname != "lo" ip daddr {{plan.Subnet}} drop
                    {{plainInput}}
                }
                chain from_peer {
                    udp dport {{ownPort}} ct mark set {{Marks.Allowed}} accept
                    udp dport {{Reserved.CheckPort}} reject
                    ct state related accept
                    drop
                }
                chain forward {
                    type filter hook forward priority -20
                    iifname {{Link}} drop
                    oifname {{Link}} drop
                }
                chain output {
                    type filter hook output priority -20
                    oifname {{Link}} meta mark != {{Marks.Allowed}} meta skuid >= 0 drop
                }
                chain postrouting {
                    type filter hook postrouting priority -160
                    ip daddr {{plan.Subnet}} oifname != { {{Link}}, "lo" } counter drop
                    {{plainOutput}}
                }
            }

            """;
    }
}
