using Docker.Swarmkit.V1;

namespace Skep.Specs.Notations;

/// <summary>Network attachments: a name or ID, or Docker's long form <c>name=back,alias=db,driver-opt=key=value</c>.</summary>
public static class NetworkSyntax
{
    /// <summary>Parses the long form, or a comma-separated list of names. The caller replaces each target with the network's ID.</summary>
    public static IEnumerable<NetworkAttachmentConfig> Parse(string text)
    {
        ILookup<string, string>? fields = LongForm.TryRead(text, "name", "alias", "driver-opt")?.ToLookup(f => f.Key, f => f.Value);
        foreach (string name in fields?["name"] ?? CsvLine.Split(text))
        {
            var network = new NetworkAttachmentConfig { Target = name, Aliases = { fields?["alias"] ?? [] } };
            foreach (string option in fields?["driver-opt"] ?? [])
            {
                network.DriverAttachmentOpts[PairList.NameOf(option)] = PairList.ValueOf(option);
            }
            yield return network;
        }
    }

    /// <summary>Formats an attachment to the network with the given name.</summary>
    public static string Format(string name, NetworkAttachmentConfig network) =>
        network.Aliases.Count + network.DriverAttachmentOpts.Count == 0 ? name : LongForm.Format(
        [
            ("name", name),
            .. network.Aliases.Select(alias => ("alias", alias)),
            .. PairList.Format(network.DriverAttachmentOpts).Select(option => ("driver-opt", option)),
        ]);
}
