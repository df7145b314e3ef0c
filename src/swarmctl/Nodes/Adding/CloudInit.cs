using System.Text;
using Swarmctl.Connection;

namespace Swarmctl.Nodes.Adding;

/// <summary>Generates cloud-init user data that joins a machine on first boot. Pure.</summary>
internal static class CloudInit
{
    // A directory in memory, which cloud-init recommends instead of /tmp.
    private const string Directory = "/run/skep";

    /// <param name="offer">What the machines need to join.</param>
    /// <param name="flags">More flags of <c>swarmd</c>.</param>
    public static string Of(JoinOffer offer, IReadOnlyList<string> flags)
    {
        string install = $$"""
            #!/bin/sh
            # Fetches Skep from a manager, installs it and joins the cluster. It can be run again.
            umask 077
            digest={{offer.Package.Digest}}
            work=$(mktemp -d /var/tmp/skep.XXXXXX) || exit 1
            trap 'rm -rf "$work"' EXIT

            # The digest authenticates the file, so this machine need not trust the manager's certificate.
            fetch() {
              for attempt in $(seq 60); do
                for manager in {{string.Join(' ', offer.Addresses.Select(SshConnection.Quote))}}; do
                  if curl -fsS --insecure --noproxy '*' --connect-timeout 10 --max-time 1800 -o "$work/package" "https://$manager/skep/package/$digest" &&
                    echo "$digest  $work/package" | sha256sum --check --status; then
                    return 0
                  fi
                done
                sleep 5
              done
              echo "Error: no manager served the package $digest. Can this machine reach one? After an upgrade, generate new user data." >&2
              return 1
            }

            fetch && tar -xzf "$work/package" -C "$work" &&
              "$work"/skep*/bin/swarmd install --config {{Directory}}/join.toml --join-addr "$manager"{{string.Concat(flags.Select(f => " " + SshConnection.Quote(f)))}} &&
              rm -rf {{Directory}}

            """;
        return $"""
            #cloud-config
            # Joins the machine to the cluster {offer.ClusterId} at its first start.
            write_files:
              - path: {Directory}/join.toml
                permissions: '0600'
                content: |
            {Indent(Encoding.UTF8.GetString(MachineScripts.Settings(("join-token", offer.Token))))}
              - path: {Directory}/install.sh
                permissions: '0700'
                content: |
            {Indent(install)}
            runcmd:
              - [sh, {Directory}/install.sh]

            """;
    }

    // A block of text needs no quotes in YAML, only the same indentation in front of every line.
    private static string Indent(string text) => string.Join(
        '\n', text.TrimEnd('\n').Split('\n').Select(static line => line.Length > 0 ? "      " + line : line));
}
