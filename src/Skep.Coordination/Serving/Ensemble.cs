namespace Skep.Coordination.Serving;

/// <summary>
/// Writes the list of members as ZooKeeper's dynamic configuration has it, a line for each:
/// <c>server.N=host:port:electionPort:role;client</c>. The last part says where the member serves clients, if it does.
/// </summary>
internal static class Ensemble
{
    /// <summary>The members' lines, each with its client address.</summary>
    /// <param name="members">The members' lines; parts about clients are ignored.</param>
    /// <param name="current">The current list. The other members' client addresses are taken from it.</param>
    /// <param name="own">This member's address in the group.</param>
    /// <param name="client">Where this member serves clients; null if it does not.</param>
    public static string Format(string members, string current, string own, string? client)
    {
        var served = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in current.Split('\n'))
        {
            if (line.IndexOf(';', StringComparison.Ordinal) is > 0 and int end)
            {
                served[AddressIn(line)] = line[end..];
            }
        }
        served.Remove(own);
        if (client is not null && own.Length > 0)
        {
            served[own] = ";" + client;
        }
        return string.Join('\n', members.Split('\n').Select(line => line.Split(';')[0] + served.GetValueOrDefault(AddressIn(line), "")));
    }

    /// <summary>Whether the lines list this client address for a member.</summary>
    public static bool Lists(string current, string own, string client) =>
        current.Split('\n').Any(line => AddressIn(line) == own && line.EndsWith(";" + client, StringComparison.Ordinal));

    /// <summary>The client addresses in the lines.</summary>
    public static List<string> ClientAddresses(string current) =>
        [.. current.Split('\n').SelectMany(static line => line.Split(';', 2).Skip(1))];

    // Of server.1=[::1]:4242:0:participant it is [::1]:4242; "" where the line has none.
    private static string AddressIn(string line)
    {
        string member = line.Split(';')[0];
        int role = member.LastIndexOf(':');
        int second = role > 0 ? member.LastIndexOf(':', role - 1) : -1;
        return second > 0 ? member[(member.IndexOf('=', StringComparison.Ordinal) + 1)..second] : "";
    }
}
