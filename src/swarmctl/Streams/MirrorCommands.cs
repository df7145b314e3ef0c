using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.StreamsMirrors.StreamsMirrorsClient;

namespace Swarmctl.Streams;

/// <summary><c>streams mirror …</c>. The commands call a manager of the cluster that has the copy.</summary>
internal static class MirrorCommands
{
    private const string DefaultName = "default";

    private static readonly Argument<string[]> Topics = CommandFactory.Words("TOPIC");
    private static readonly Argument<string[]> Mirror = CommandFactory.Words("MIRROR");
    private static readonly Option<string> From = CommonFlags.Text("--from", "Brokers of the source, host:port[,host:port]");
    private static readonly Option<string> Name = CommonFlags.Text("--name", $"Name of the mirror (default: {DefaultName})");
    private static readonly Option<string> User = CommonFlags.Text("--user", "User to log in to the source as");
    private static readonly Option<string> Password = CommonFlags.Text(
        "--password-file", "File with the user's password (default: prompt for it)");
    private static readonly Option<string> Mechanism = CommonFlags.Text(
        "--sasl-mechanism", "SCRAM-SHA-512 (default), SCRAM-SHA-256, or PLAIN over TLS");
    private static readonly Option<bool> PlainInsecure = new("--sasl-plain-insecure")
    {
        Description = "Allow PLAIN without TLS: anyone on the network can read the password",
    };

    private static readonly Option<bool> Replace = new("--replace")
    {
        Description = "Replace the brokers, login and topic list of an existing mirror, and keep its copies",
    };

    private static readonly Option<bool> Force = new("--force")
    {
        Description = "Promote without checking the source; records that are not copied yet stay missing",
    };

    private static readonly Option<bool> DeleteTopics = new("--delete-topics") { Description = "Delete the copies in this cluster" };

    public static Command All() => CommandFactory.Group(
        "mirror", "Copy topics and consumer groups from another Kafka or Skep cluster, at the same offsets",
        CommandFactory.Make(
            "create", "Start to copy topics: names, prefixes such as 'shop-*', or all if none is specified", CreateAsync,
            [Topics, From, Name, User, Password, Mechanism, PlainInsecure, Replace, .. TlsFlags.All]),
        CommandFactory.Make("ls", "List mirrored topics and their lag", ListAsync),
        CommandFactory.Make(
            "promote", "Check that a mirror is complete, end it, and make its topics writable", PromoteAsync, Mirror, Force),
        CommandFactory.Make("rm", "Remove a mirror and its copies", RemoveAsync, Mirror, DeleteTopics));

    private static async Task CreateAsync(Session s, CancellationToken ct)
    {
        var spec = new MirrorSpec
        {
            Name = s.Flags.GetValue(Name) ?? DefaultName,
            Source = SourceOf(s.Flags),
            Topics = { s.Flags.GetValue(Topics) ?? [] },
        };
        MirrorStatus status = await ClientOf(s).CreateAsync(
            new() { Spec = spec, Replace = s.Flags.GetValue(Replace) }, cancellationToken: ct);
        Write(s, status, $"Mirror {status.Name} copies {Counted(status.Topics.Count, "topic")}: see swarmctl streams mirror ls");
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        ListMirrorsResponse all = await ClientOf(s).ListAsync(new(), cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(all.Mirrors);
            return;
        }
        TabText table = TabText.ForList().Header("Mirror", "Source", "Groups", "Topic", "Partitions", "Lag", "State", "Checked");
        foreach (MirrorStatus mirror in all.Mirrors)
        {
            foreach (string topic in mirror.Topics.Select(static t => $"{t.Name}\t{t.Partitions}\t{LagOf(t)}\t{t.State}")
                .DefaultIfEmpty("-\t-\t-\tno topics"))
            {
                table.Line($"{mirror.Name}\t{mirror.Servers[0]}\t{mirror.Groups}\t{topic}\t{CheckedOf(s, mirror)}");
            }
        }
        s.Output.Write(table);
        foreach (MirrorStatus mirror in all.Mirrors)
        {
            Warn(s, mirror);
        }
    }

    private static async Task PromoteAsync(Session s, CancellationToken ct)
    {
        bool isForced = s.Flags.GetValue(Force);
        MirrorStatus status = await ClientOf(s).PromoteAsync(new() { Name = NameOf(s), Force = isForced }, cancellationToken: ct);
        string lag = !isForced ? "Nothing is missing."
            : $"Last known lag (source checked: {CheckedOf(s, status)}; later records may be missing too):"
                + string.Concat(status.Topics.Select(static t => $"\n  {t.Name}: {LagOf(t)}"));
        Write(s, status, $"Promoted {Counted(status.Topics.Count, "topic")} and {Counted(status.Groups, "consumer group")}. {lag}");
    }

    private static async Task RemoveAsync(Session s, CancellationToken ct)
    {
        MirrorStatus status = await ClientOf(s).RemoveAsync(
            new() { Name = NameOf(s), DeleteTopics = s.Flags.GetValue(DeleteTopics) }, cancellationToken: ct);
        status.Problems.Clear();
        Write(s, status, $"Removed mirror {status.Name} and {Counted(status.Topics.Count, "topic")}");
    }

    private static MirrorSource SourceOf(ParseResult flags)
    {
        string from = flags.GetValue(From) ?? throw new UserException("expected: swarmctl streams mirror create --from BROKERS [TOPIC...]");
        var source = new MirrorSource { Servers = { from.Split(',', StringSplitOptions.TrimEntries) } };
        if (TlsFlags.ReadPem(flags) is { } tls)
        {
            source.Tls = true;
            (source.CaPem, source.CertificatePem, source.KeyPem, source.ServerName) = tls;
        }
        if (flags.GetValue(User) is { } user)
        {
            source.User = user;
            source.AllowsPlainWithoutTls = flags.GetValue(PlainInsecure);
            source.Mechanism = flags.GetValue(Mechanism)?.ToUpperInvariant() ?? "SCRAM-SHA-512";
            source.Password = flags.GetValue(Password) is { } file ? PasswordFile.Read(file, Password.Name)
                : TerminalSecret.Ask($"Password for {user}: ") ?? throw new UserException($"--user {user} needs --password-file");
        }
        else if ((flags.GetValue(Password) ?? flags.GetValue(Mechanism)) is not null)
        {
            throw new UserException("--password-file and --sasl-mechanism need --user");
        }
        return source;
    }

    private static void Write(Session s, MirrorStatus status, string text)
    {
        if (s.Json)
        {
            s.WriteJson(status);
            return;
        }
        s.Output.WriteLine(text);
        Warn(s, status);
    }

    private static void Warn(Session s, MirrorStatus mirror)
    {
        foreach (string problem in mirror.Problems)
        {
            s.Around.Warn($"mirror {mirror.Name}: {problem}");
        }
    }

    private static string NameOf(Session s) => s.Words(Mirror, 0, 1, "[MIRROR]") is [var name] ? name : DefaultName;

    private static string LagOf(MirrorTopicStatus topic) => topic.HasLag ? $"{topic.Lag}" : "unknown";

    private static string CheckedOf(Session s, MirrorStatus mirror) => mirror.CheckedAt is { } time ? HumanTime.Ago(time, s.Now) : "never";

    private static string Counted(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
