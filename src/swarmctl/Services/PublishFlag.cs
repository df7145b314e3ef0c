using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Swarmctl.Flags;

namespace Swarmctl.Services;

/// <summary>
/// Docker's <c>--publish</c>: <c>[published:]target[/protocol]</c>, with single ports or ranges, or fields such as
/// <c>published=8080,target=80,protocol=tcp,mode=host</c>. The default mode is ingress.
/// </summary>
internal static class PublishFlag
{
    private const int MaxRange = 1000;

    public static IEnumerable<PortConfig> Parse(string text, string flag) =>
        LongForm.TryRead(text, flag, "published", "target", "protocol", "mode") is { } fields
            ? [OfFields(fields, text, flag)]
            : CsvLine.Split(text, flag).SelectMany(value => Short(value, flag));

    private static PortConfig OfFields(List<KeyValuePair<string, string>> fields, string text, string flag)
    {
        var port = new PortConfig();
        foreach ((string key, string value) in fields)
        {
            switch (key)
            {
                case "published":
                    port.PublishedPort = Range(value, text, flag, 0).From;
                    break;
                case "target":
                    port.TargetPort = Range(value, text, flag, 1).From;
                    break;
                case "protocol":
                    port.Protocol = Protocol(value, text, flag);
                    break;
                default:
                    port.PublishMode = WireNames.TryParse(value, out PortConfig.Types.PublishMode mode)
                        ? mode
                        : throw Bad(text, flag, "the mode is host or ingress");
                    break;
            }
        }
        return port.TargetPort > 0 ? port : throw Bad(text, flag, "target= is missing");
    }

    private static IEnumerable<PortConfig> Short(string text, string flag)
    {
        string[] sides = text.Split('/');
        string[] ports = sides[0].Split(':');
        if (sides.Length > 2 || ports.Length > 2)
        {
            throw Bad(text, flag, ports.Length > 2
                ? "a service's port is open on every address of a node; leave the address out"
                : "expected published:target[/protocol], such as 8080:80/tcp");
        }
        PortConfig.Types.Protocol protocol = sides.Length == 2 ? Protocol(sides[1], text, flag) : PortConfig.Types.Protocol.Tcp;
        (uint target, uint targetEnd) = Range(ports[^1], text, flag, 1);
        (uint published, uint publishedEnd) = ports.Length == 2 && ports[0].Length > 0
            ? Range(ports[0], text, flag, 0)
            : (0, targetEnd - target);
        if (publishedEnd - published != targetEnd - target || targetEnd - target >= MaxRange)
        {
            throw Bad(text, flag, $"both sides must be ranges of the same length, with at most {MaxRange} ports");
        }
        for (uint i = 0; i <= targetEnd - target; i++)
        {
            yield return new PortConfig
            {
                Protocol = protocol,
                TargetPort = target + i,
                PublishedPort = published == 0 ? 0 : published + i,
            };
        }
    }

    private static (uint From, uint To) Range(string range, string text, string flag, uint min)
    {
        string[] ends = range.Split('-');
        return ends.Length <= 2 && Port(ends[0], out ushort from) && Port(ends[^1], out ushort to) && from >= min && to >= from
            ? (from, to)
            : throw Bad(text, flag, $"\"{range}\" is not a port from {min} to 65535");
    }

    private static bool Port(string text, out ushort port) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out port);

    private static PortConfig.Types.Protocol Protocol(string word, string text, string flag) =>
        WireNames.TryParse(word, out PortConfig.Types.Protocol protocol)
            ? protocol
            : throw Bad(text, flag, $"\"{word}\" is not a protocol: expected tcp, udp or sctp");

    private static UserException Bad(string text, string flag, string why) => new($"invalid argument \"{text}\" for {flag}: {why}");
}
