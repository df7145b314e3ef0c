using System.CommandLine;
using System.Text;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Coordination.Client;
using Skep.Coordination.Migration;
using Skep.Jute;
using Skep.Specs.Notations;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Coordination;

/// <summary><c>coordination set|create|rm</c>.</summary>
internal static class WriteCommands
{
    // The server processes concurrent deletions in the order in which they were sent.
    private const int MaxDeletionsInFlight = 512;

    // Other clients may add znodes during the removal; the command limits its retries.
    private const int MaxPasses = 5;

    private static readonly Argument<string[]> Path = CommandFactory.Words("PATH");
    private static readonly Argument<string[]> PathAndData = CommandFactory.Words("PATH DATA");
    private static readonly Option<long> Version = Versioned("Fail unless the znode has this version");
    private static readonly Option<bool> Sequential = new("--sequential")
    {
        Description = "Append the parent's next sequence number to the name",
    };
    private static readonly Option<bool> Container = new("--container")
    {
        Description = "Create a container znode, which is removed some time after its last child",
    };
    private static readonly Option<string> Ttl = CommonFlags.Text(
        "--ttl", "Create a TTL znode, which is removed after being childless and unmodified for this long (e.g. 10m)", "duration");
    private static readonly Option<string[]> AclFlag = CommonFlags.List(
        "--acl", "ACL entry, scheme:identity:permissions (default world:anyone:cdrwa)");
    private static readonly Option<bool> Parents = new("--parents", "-p") { Description = "Create missing parents" };
    private static readonly Option<bool> Ephemeral = new("--ephemeral", "-e") { Hidden = true };
    private static readonly Option<bool> Recursive = new("--recursive", "-r") { Description = "Also remove all descendants" };

    public static Command Set() => CoordinationRun.Command(
        "set", "Set a znode's data (\"-\" reads it from standard input) and show its new version", SetAsync, PathAndData, Version);

    public static Command Create() => CoordinationRun.Command(
        "create",
        "Create a znode (\"-\" reads its data from standard input) and show its path",
        CreateAsync,
        PathAndData,
        AclFlag,
        Container,
        Ephemeral,
        Parents,
        Sequential,
        Ttl);

    public static Command Remove() => CoordinationRun.Command("rm", "Remove a znode", RemoveAsync, Path, Recursive, Version);

    private static Option<long> Versioned(string description)
    {
        Option<long> option = CommonFlags.Integer("--version", description);
        option.DefaultValueFactory = static _ => -1;
        return option;
    }

    private static async Task SetAsync(CoordinationRun run, CancellationToken ct)
    {
        string[] words = run.Words(PathAndData, 2, 2, "PATH DATA (or - for standard input)");
        string path = CoordinationRun.Path(words[0]);
        byte[] data = await DataAsync(run, words[1], ct);
        await using CoordinationClient client = await run.ConnectAsync(ct);
        Stat stat = await client.SetDataAsync(path, data, Expected(run), ct);
        if (run.Json)
        {
            run.WriteJsonObject(w =>
            {
                w.WriteString("path", path);
                StatText.Write(w, stat);
            });
            return;
        }
        run.Output.WriteLine(stat.Version);
    }

    private static async Task CreateAsync(CoordinationRun run, CancellationToken ct)
    {
        if (run.Flags.GetValue(Ephemeral))
        {
            throw new UserException(
                "an ephemeral znode is removed when its session ends, and swarmctl's session ends with this command: create it from a "
                + "client that stays connected");
        }
        string[] words = run.Words(PathAndData, 1, 2, "PATH [DATA] (or - for standard input)");
        string path = CoordinationRun.Path(words[0]);
        bool sequential = run.Flags.GetValue(Sequential), container = run.Flags.GetValue(Container);
        TimeSpan? ttl = ReadTtl(run);
        if (container && (sequential || ttl is not null))
        {
            throw new UserException("--container cannot be combined with --sequential or --ttl");
        }
        CreateMode mode = (container, sequential, ttl) switch
        {
            (true, _, _) => CreateMode.Container,
            (_, true, null) => CreateMode.PersistentSequential,
            (_, true, _) => CreateMode.PersistentSequentialWithTtl,
            (_, _, null) => CreateMode.Persistent,
            _ => CreateMode.PersistentWithTtl,
        };
        Acl[] acl = [.. (run.Flags.GetValue(AclFlag) ?? [])
            .SelectMany(given => Settings.Parse(given, AclFlag.Name, CsvLine.Split)).Select(AclText.Parse)];
        byte[] data = words.Length == 2 ? await DataAsync(run, words[1], ct) : [];
        await using CoordinationClient client = await run.ConnectAsync(ct);
        if (run.Flags.GetValue(Parents))
        {
            await run.MakeParentsAsync(client, path, ct);
        }
        CreatedNode made = await client.CreateAsync(path, data, mode, acl.Length > 0 ? acl : null, ttl, ct);
        if (run.Json)
        {
            run.WriteJsonObject(w =>
            {
                w.WriteString("path", made.Path);
                StatText.Write(w, made.Stat);
            });
            return;
        }
        run.Output.WriteLine(made.Path);
    }

    private static async Task RemoveAsync(CoordinationRun run, CancellationToken ct)
    {
        string path = CoordinationRun.Path(run.Words(Path, 1, 1, "PATH")[0]);
        bool all = run.Flags.GetValue(Recursive);
        if (all && Expected(run) != -1)
        {
            throw new UserException("--version checks a single znode and cannot be combined with --recursive");
        }
        if (all && ReservedZnodes.Holds(path))
        {
            throw new UserException($"{path} is reserved by the servers and cannot be removed recursively; remove its znodes one by one");
        }
        await using CoordinationClient client = await run.ConnectAsync(ct);
        if (!all)
        {
            await client.DeleteAsync(path, Expected(run), ct);
            return;
        }
        for (int pass = 1; ; pass++)
        {
            try
            {
                await RemoveAllAsync(client, path, ct);
                return;
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NotEmpty && pass < MaxPasses)
            {
                // Another client added a child: the next pass removes it.
            }
        }
    }

    private static async Task RemoveAllAsync(CoordinationClient client, string path, CancellationToken ct)
    {
        var found = new List<string>();
        await foreach (TreeWalk.Found<Stat> node in TreeWalk.AllAsync(client, path, ct))
        {
            found.Add(node.Path);
        }

        // Children come before their parents.
        found.RemoveAll(static p => p == "/" || ReservedZnodes.Holds(p));
        var window = new RequestWindow(MaxDeletionsInFlight);
        for (int i = found.Count - 1; i >= 0; i--)
        {
            await window.AddAsync(DeleteAsync(client, found[i], ct));
        }
        await window.EndAsync();
    }

    private static async Task DeleteAsync(CoordinationClient client, string path, CancellationToken ct)
    {
        try
        {
            await client.DeleteAsync(path, ct: ct);
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
        {
            // Another client has removed it already.
        }
    }

    private static int Expected(CoordinationRun run) => run.Flags.GetValue(Version) is >= -1 and <= int.MaxValue and long version
        ? (int)version
        : throw new UserException("--version must be a znode's version, 0 or more");

    private static TimeSpan? ReadTtl(CoordinationRun run)
    {
        if (run.Flags.GetValue(Ttl) is not { } text)
        {
            return null;
        }
        return GoDuration.TryParse(text, out Duration? value) && value.ToTimeSpan() is { TotalMilliseconds: >= 1 } ttl
            ? ttl
            : throw new UserException(
                $"invalid argument \"{text}\" for --ttl: expected a duration of at least 1ms, such as 10s, 1m30s or 2h");
    }

    private static async Task<byte[]> DataAsync(CoordinationRun run, string word, CancellationToken ct)
    {
        if (word != "-")
        {
            return Encoding.UTF8.GetBytes(word);
        }
        return await run.Around.ReadInputAsync(async from =>
        {
            using var all = new MemoryStream();
            byte[] buffer = new byte[64 * 1024];
            for (int read = await from.ReadAsync(buffer, ct); read > 0; read = await from.ReadAsync(buffer, ct))
            {
                if (all.Length + read > JuteFrame.DefaultMaxBytes)
                {
                    throw new UserException("standard input is larger than 1 MiB, the maximum size of a znode");
                }
                all.Write(buffer, 0, read);
            }
            return all.ToArray();
        });
    }
}
