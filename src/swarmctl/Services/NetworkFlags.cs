using System.CommandLine;
using Docker.Swarmkit.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using F = Swarmctl.Services.ServiceFlags;

namespace Swarmctl.Services;

/// <summary>The networks of a service's tasks: names or ids, or in Docker's form <c>name=back,alias=db</c>.</summary>
internal static class NetworkFlags
{
    public static async Task MergeAsync(Session s, IList<NetworkAttachmentConfig> networks, CancellationToken ct)
    {
        if (s.Has(F.Network.All))
        {
            List<NetworkAttachmentConfig> before = [.. networks];
            networks.Clear();
            await AddAsync(s, networks, F.Network.All, ct);
            var dropped = new List<string>();
            foreach (NetworkAttachmentConfig gone in before.Where(b => !networks.Any(n => n.Target == b.Target)))
            {
                dropped.Add(await s.Names.NetworkAsync(gone.Target, ct));
            }
            F.Network.WarnOfDropped(s, dropped);
        }
        foreach (string name in s.Values(F.Network.Remove))
        {
            string id = (await s.NetworkAsync(name, ct)).Id;
            foreach (NetworkAttachmentConfig gone in networks.Where(n => n.Target == id || n.Target == name).ToList())
            {
                networks.Remove(gone);
            }
        }
        await AddAsync(s, networks, F.Network.Add, ct);
    }

    private static async Task AddAsync(Session s, IList<NetworkAttachmentConfig> networks, Option flag, CancellationToken ct)
    {
        foreach (string given in s.Given(flag))
        {
            List<KeyValuePair<string, string>>? fields = LongForm.TryRead(given, flag.Name, "name", "alias", "driver-opt");
            foreach (string name in fields is null
                ? CsvLine.Split(given, flag.Name)
                : fields.Where(f => f.Key == "name").Select(f => f.Value))
            {
                var network = new NetworkAttachmentConfig { Target = (await s.NetworkAsync(name, ct)).Id };
                foreach ((string key, string value) in fields ?? [])
                {
                    if (key == "alias")
                    {
                        network.Aliases.Add(value);
                    }
                    else if (key == "driver-opt")
                    {
                        string[] parts = value.Split('=', 2);
                        network.DriverAttachmentOpts[parts[0]] = parts.Length == 2 ? parts[1] : "";
                    }
                }
                foreach (NetworkAttachmentConfig old in networks.Where(n => n.Target == network.Target).ToList())
                {
                    networks.Remove(old);
                }
                networks.Add(network);
            }
        }
    }
}
