using System.Globalization;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Nodes.Adding;

/// <summary>Explains an <c>ssh</c> error, and what to do. Pure.</summary>
internal static class SshFailure
{
    /// <param name="machine">Where it was to connect.</param>
    /// <param name="errors">What <c>ssh</c> wrote to standard error.</param>
    public static string Explain(SshMachine machine, IReadOnlyList<string> errors)
    {
        string said = string.Join('\n', errors);
        string line = $"ssh {machine}";
        bool Has(string text) => said.Contains(text, StringComparison.OrdinalIgnoreCase);
        return Has("IDENTIFICATION HAS CHANGED")
                ? "its host key has changed since you last connected. If the machine was reinstalled, remove the old key "
                + $"(ssh-keygen -R {KnownAs(machine)}) and connect once: {line}"
            : Has("Host key verification failed") || Has("host key is known")
                ? $"its host key is not known here. Connect once, compare the key and accept it: {line}"
            : Has("Permission denied")
                ? "it does not accept your key. Specify the user (ssh://USER@HOST), load the key (ssh-add), or authorize it there "
                + $"(ssh-copy-id {machine})"
            : Has("Could not resolve hostname") ? $"cannot resolve the hostname {machine.Host}; check the name, or use its address"
            : Has("Connection refused") ? $"connection refused: is its ssh server running, and on this port? Try {line}"
            : Has("timed out") || Has("No route to host") || Has("Network is unreachable")
                ? $"it is unreachable: is it running, and does a firewall allow ssh? Try {line}"
            : $"ssh could not connect: {Last(errors)}. Try {line}";
    }

    /// <summary>The last non-empty line, without its "Error:" prefix.</summary>
    public static string Last(IReadOnlyList<string> errors)
    {
        string last = OneLine.Of(errors.LastOrDefault(static line => line.Trim().Length > 0) ?? "no error message").Trim().TrimEnd('.');
        return last.StartsWith("Error: ", StringComparison.Ordinal) ? last["Error: ".Length..] : last;
    }

    // A port other than 22 is part of the name in known_hosts.
    private static string KnownAs(SshMachine machine) =>
        machine.Port is 0 or 22 ? machine.Host : $"'[{machine.Host}]:{machine.Port.ToString(CultureInfo.InvariantCulture)}'";
}
