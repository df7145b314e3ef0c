using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Jute;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Coordination;

/// <summary><c>coordination ls|get|stat</c>.</summary>
internal static class ReadCommands
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("PATH");
    private static readonly Option<bool> Recursive = new("--recursive", "-R") { Description = "List all descendants" };
    private static readonly Option<bool> WithStat = new("--stat") { Description = "Also show the znode's metadata" };

    public static Command List() => CoordinationRun.Command("ls", "List a znode's children", ListAsync, Words, Recursive, WithStat);

    public static Command Get() =>
        CoordinationRun.Command("get", "Write a znode's data to standard output, unchanged", GetAsync, Words, WithStat);

    public static Command Stat() => CoordinationRun.Command("stat", "Show a znode's metadata and ACL", StatAsync, Words);

    private static async Task ListAsync(CoordinationRun run, CancellationToken ct)
    {
        string path = run.Words(Words, 0, 1, "[PATH]") is [var given] ? CoordinationRun.Path(given) : "/";
        bool all = run.Flags.GetValue(Recursive), stat = run.Flags.GetValue(WithStat);
        await using CoordinationClient client = await run.ConnectAsync(ct);
        var found = new List<(string Path, string Name, Stat? Stat)>();
        if (all)
        {
            await foreach (TreeWalk.Found<Stat> node in TreeWalk.AllAsync(client, path, ct))
            {
                found.Add((node.Path, node.Path, node.Value));
            }
        }
        else
        {
            // All children are requested concurrently; one that is removed meanwhile is shown without its data.
            IReadOnlyList<string> children = (await client.GetChildrenAsync(path, ct)).Children;
            Stat?[] stats = stat ? await Task.WhenAll(
                children.Select(c => client.ExistsAsync(TreeWalk.Child(path, c), ct))) : new Stat?[children.Count];
            found.AddRange(children.Select((c, i) => (TreeWalk.Child(path, c), c, stats[i])));
        }
        found.Sort(static (a, b) => string.CompareOrdinal(a.Path, b.Path));
        Write(run, found, stat);
    }

    private static void Write(CoordinationRun run, List<(string Path, string Name, Stat? Stat)> found, bool withStat)
    {
        if (run.Json)
        {
            run.WriteJson(w =>
            {
                w.WriteStartArray();
                foreach ((string path, _, Stat? stat) in found)
                {
                    w.WriteStartObject();
                    w.WriteString("path", path);
                    if (withStat && stat is { } known)
                    {
                        StatText.Write(w, known);
                    }
                    w.WriteEndObject();
                }
                w.WriteEndArray();
            });
            return;
        }
        if (!withStat)
        {
            found.ForEach(f => run.Output.WriteLine(f.Name));
            return;
        }
        TabText table = TabText.ForList().Header(
            run.Flags.GetValue(Recursive) ? "Path" : "Name", "Version", "Bytes", "Children", "Changed", "Ephemeral of");
        foreach ((_, string name, Stat? stat) in found)
        {
            table.Line(
                stat is { } s
                    ? $"{name}\t{s.Version}\t{s.DataLength}\t{s.NumChildren}\t{StatText.Time(s.Mtime)}\t{StatText.Session(s)}"
                    : $"{name}\t\t\t\tremoved meanwhile\t");
        }
        run.Output.Write(table);
    }

    private static async Task GetAsync(CoordinationRun run, CancellationToken ct)
    {
        string path = CoordinationRun.Path(run.Words(Words, 1, 1, "PATH")[0]);
        await using CoordinationClient client = await run.ConnectAsync(ct);
        NodeData node = await client.GetDataAsync(path, ct);
        bool withStat = run.Flags.GetValue(WithStat);
        if (run.Json)
        {
            run.WriteJsonObject(w =>
            {
                w.WriteString("path", path);
                WriteData(w, node);
                if (withStat)
                {
                    StatText.Write(w, node.Stat);
                }
            });
            return;
        }
        await run.Output.FlushAsync(ct);
        await using (Stream output = run.Around.KeyOutput())
        {
            await output.WriteAsync(node.Data, ct);
        }
        if (withStat)
        {
            run.Output.WriteLine();
            run.Output.Write(StatText.Lines(path, node.Stat, null));
        }
    }

    // Text is written as text and other data as base64, because JSON has no bytes.
    private static void WriteData(Utf8JsonWriter writer, NodeData node)
    {
        if (node.IsNull)
        {
            writer.WriteNull("data");
        }
        else if (Utf8.IsValid(node.Data.Span))
        {
            writer.WriteString("data", Encoding.UTF8.GetString(node.Data.Span));
        }
        else
        {
            writer.WriteBase64String("data_base64", node.Data.Span);
        }
    }

    private static async Task<UserException> MissingAsync(CoordinationRun run, CoordinationClient client, string path, CancellationToken ct)
    {
        string chroot = ServerFlags.Read(run.Flags).Chroot;
        return new UserException(chroot.Length > 0 && await client.ExistsAsync("/", ct) is null
            ? new ChrootMissingException(chroot, path).Message
            : $"{path}: the node does not exist");
    }

    private static async Task StatAsync(CoordinationRun run, CancellationToken ct)
    {
        string path = CoordinationRun.Path(run.Words(Words, 1, 1, "PATH")[0]);
        await using CoordinationClient client = await run.ConnectAsync(ct);
        Stat stat = await client.ExistsAsync(path, ct) ?? throw await MissingAsync(run, client, path, ct);
        IReadOnlyList<Acl>? acl = null;
        try
        {
            acl = (await client.GetAclAsync(path, ct)).Acl;
        }
        catch (CoordinationException e) when (e.ErrorCode is ErrorCode.NoAuth or ErrorCode.NoNode)
        {
            // This user may not read the ACL.
        }
        if (!run.Json)
        {
            run.Output.Write(StatText.Lines(path, stat, acl));
            return;
        }
        run.WriteJsonObject(w =>
        {
            w.WriteString("path", path);
            StatText.Write(w, stat);
            w.WriteStartArray("acl");
            foreach (Acl entry in acl ?? [])
            {
                w.WriteStringValue(AclText.Of(entry));
            }
            w.WriteEndArray();
        });
    }
}
