using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.StreamsRights.StreamsRightsClient;

namespace Swarmctl.Streams;

/// <summary>
/// <c>streams access</c>, <c>allow</c>, <c>revoke</c> and <c>acls</c>. They call a manager, not a broker, so that the cluster's
/// administrator cannot be locked out.
/// </summary>
internal static class AclCommands
{
    private const int Topic = 2, Group = 3, Cluster = 4, TransactionalId = 5;
    private const int All = 2, Read = 3, Write = 4;
    private const string ClusterName = "kafka-cluster";

    // The permission names on the command line, with Kafka's operation codes.
    private static readonly (string Word, int Operation)[] Words =
        [("read", Read), ("write", Write), ("create", 5), ("describe-settings", 10), ("administer", All)];

    private static readonly string[] Operations =
        ["", "", "all", "read", "write", "create", "delete", "alter", "describe", "cluster action", "describe settings", "alter settings",
            "idempotent write"];

    private static readonly Argument<string[]> Right = CommandFactory.Words("USER PERMISSION TOPIC");
    private static readonly Argument<string[]> Choice = CommandFactory.Words("open|closed");
    private static readonly Option<string> OfGroup = CommonFlags.Text(
        "--group", "Consumer group that the permission also applies to: a name, or a prefix such as 'web-*'");
    private static readonly Option<string> OfTransactions = CommonFlags.Text(
        "--transactional-id", "Transactional id that the user may also use: a name, or a prefix such as 'web-*'");

    public static Command Access() => CommandFactory.Make(
        "access", "Show or change whether ACLs are enforced (closed) or not (open)", AccessAsync, Choice);

    public static Command Allow() => CommandFactory.Make(
        "allow",
        "Grant a user a permission on a topic: read, write, create, describe-settings or administer. "
            + "'web-*' is a prefix, and '*' matches all topics",
        (s, ct) => ChangeAsync(s, isGiven: true, ct), Right, OfGroup, OfTransactions);

    public static Command Revoke() => CommandFactory.Make(
        "revoke", "Revoke a permission, or all of a user's ACLs if only the user is specified",
        (s, ct) => ChangeAsync(s, isGiven: false, ct), Right, OfGroup, OfTransactions);

    public static Command List() => CommandFactory.Make("acls", "List the ACLs of all users", ListAsync).Alias("rights");

    private static async Task AccessAsync(Session s, CancellationToken ct)
    {
        string[] given = s.Flags.GetValue(Choice) ?? [];
        if (given is not ([] or ["open"] or ["closed"]))
        {
            throw new UserException("expected: swarmctl streams access [open|closed]");
        }
        if (given is [var choice])
        {
            await ClientOf(s).ChangeAsync(new ChangeStreamsRightsRequest { Close = choice == "closed" }, cancellationToken: ct);
        }
        ListStreamsRightsResponse now = await ClientOf(s).ListAsync(new(), cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(new ListStreamsRightsResponse { IsClosed = now.IsClosed });
            return;
        }
        s.Output.WriteLine(now.IsClosed
            ? "closed: ACLs are enforced"
            : "open: every client that reaches a broker has full access");
    }

    private static async Task ChangeAsync(Session s, bool isGiven, CancellationToken ct)
    {
        string[] words = CommandFactory.Given(
            s.Flags, Right, isGiven ? 3 : 1, 3, "USER read|write|create|describe-settings|administer TOPIC [--group GROUP]");
        if (words is [var user])
        {
            if (s.Flags.GetValue(OfTransactions) is { Length: > 0 } || s.Flags.GetValue(OfGroup) is { Length: > 0 })
            {
                throw new UserException(
                    "--group and --transactional-id need the permission and topic that they were allowed with. "
                    + $"To revoke all ACLs of {user}, omit the flag");
            }
            await RevokeAllAsync(s, user, ct);
            return;
        }
        if (words.Length != 3)
        {
            throw new UserException("expected: swarmctl streams revoke USER [PERMISSION TOPIC]");
        }
        (string? word, int operation) = Array.Find(Words, w => w.Word.Equals(words[1], StringComparison.OrdinalIgnoreCase));
        if (word is null)
        {
            throw new UserException($"invalid permission '{words[1]}': expected read, write, create, describe-settings or administer");
        }
        var acls = new List<StreamsRight> { Make(words[0], Topic, words[2], operation) };
        if (s.Flags.GetValue(OfGroup) is { Length: > 0 } group)
        {
            acls.Add(Make(words[0], Group, group, operation == All ? All : Read));
        }
        if (s.Flags.GetValue(OfTransactions) is { Length: > 0 } id)
        {
            acls.Add(Make(words[0], TransactionalId, id, operation == All ? All : Write));
        }
        if (operation == All && words[2] == "*")
        {
            // Administering all topics includes groups, ACLs and brokers.
            acls.Add(Make(words[0], Group, "*", All));
            acls.Add(Make(words[0], Cluster, ClusterName, All));
        }
        var change = new ChangeStreamsRightsRequest();
        (isGiven ? change.Add : change.Remove).AddRange(acls);
        ChangeStreamsRightsResponse changed = await ClientOf(s).ChangeAsync(change, cancellationToken: ct);
        if (!isGiven && changed.Removed == 0)
        {
            throw new UserException($"{words[0]} has no permission to {word} {words[2]}: see swarmctl streams acls");
        }
        if (isGiven && !(await ClientOf(s).ListAsync(new(), cancellationToken: ct)).IsClosed)
        {
            s.Around.Warn(
                "streams are open, so every client has full access. When all ACLs are in place, run: swarmctl streams access closed");
        }
        if (s.Json)
        {
            s.WriteJson(change);
            return;
        }
        acls.ForEach(r => s.Output.WriteLine($"{r.User}: {Text(r)}"));
    }

    private static async Task RevokeAllAsync(Session s, string user, CancellationToken ct)
    {
        StreamsRight[] all = [.. (await ClientOf(s).ListAsync(new(), cancellationToken: ct)).Rights.Where(r => r.User == user)];
        if (all.Length == 0)
        {
            throw new UserException($"{user} has no ACLs: see swarmctl streams acls");
        }
        var change = new ChangeStreamsRightsRequest { Remove = { all } };
        await ClientOf(s).ChangeAsync(change, cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(change);
            return;
        }
        Array.ForEach(all, r => s.Output.WriteLine($"{r.User}: {(r.IsDenial ? "not " : "")}{Text(r)}"));
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        ListStreamsRightsResponse now = await ClientOf(s).ListAsync(new(), cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(now);
            return;
        }
        TabText table = TabText.ForList().Header("User", "Right", "For", "From");
        foreach (StreamsRight acl in now.Rights.OrderBy(static r => r.User, StringComparer.Ordinal).ThenBy(static r => r.Resource)
            .ThenBy(static r => r.Name, StringComparer.Ordinal).ThenBy(static r => r.Operation))
        {
            table.Line($"{acl.User}\t{(acl.IsDenial ? "not " : "")}{Operation(acl)}\t{For(acl)}\t{acl.Host}");
        }
        s.Output.Write(table);
        if (!now.IsClosed)
        {
            s.Around.Warn("streams are open, so every client has full access: see swarmctl streams access");
        }
    }

    private static StreamsRight Make(string user, int resource, string name, int operation) => new()
    {
        Resource = resource,
        Name = name.Length > 1 && name.EndsWith('*') ? name[..^1] : name,
        IsPrefix = name.Length > 1 && name.EndsWith('*'),
        User = user,
        Host = "*",
        Operation = operation,
    };

    private static string Text(StreamsRight acl) => $"{Operation(acl)} {For(acl)}";

    private static string Operation(StreamsRight acl) => acl.Operation == All ? "administer"
        : acl.Operation > All && acl.Operation < Operations.Length ? Operations[acl.Operation] : $"operation {acl.Operation}";

    private static string For(StreamsRight acl) => acl.Resource == Cluster ? "the cluster"
        : acl.Resource switch { Group => "group", TransactionalId => "transactional id", _ => "topic" }
            + $" {acl.Name}{(acl.IsPrefix ? "*" : "")}";

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
