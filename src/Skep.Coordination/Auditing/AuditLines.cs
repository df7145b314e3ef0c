using System.Globalization;
using System.Text;
using Skep.Coordination.Replication;
using Skep.Jute;

namespace Skep.Coordination.Auditing;

/// <summary>
/// Formats audit log lines: tab-separated <c>key=value</c>, with the keys, operations and order of ZooKeeper's (zookeeperAuditLogs). Unlike
/// there, TTL nodes are logged too, ACL entries are separated by commas and omit password digests, and separators in values are escaped.
/// </summary>
internal static class AuditLines
{
    private const string Success = "success", Failure = "failure", Unknown = "unknown";

    /// <summary>A server starts or stops.</summary>
    public static string OfServer(string operation, string result) =>
        $"user={Escaped(Environment.UserName)}\toperation={operation}\tresult={result}";

    /// <summary>An ephemeral node is deleted with its session.</summary>
    public static string OfEphemeral(long sessionId, string path) =>
        $"session={Session(sessionId)}\tuser="
        + $"{Escaped(Environment.UserName)}\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode="
        + $"{Escaped(path)}\tresult={Success}";

    /// <summary>A client's write, applied or rejected: one line, or one for each operation of an applied multi.</summary>
    /// <param name="identities">Its authenticated identities.</param>
    /// <param name="op">The operation.</param>
    /// <param name="body">The request without its header.</param>
    /// <param name="outcome">The outcome; null if it is unknown.</param>
    public static IEnumerable<string> OfRequest(
        long sessionId, IReadOnlyList<AclId> identities, string address, OpCode op, ReadOnlyMemory<byte> body, WriteResult? outcome)
    {
        string who =
            $"session={Session(sessionId)}\tuser="
            + $"{string.Join(',', identities.Select(static i => EscapedName(UserOf(i))).Distinct())}\tip={Escaped(address)}";
        string result = outcome is not { } known ? Unknown : known.Err == ErrorCode.Ok ? Success : Failure;
        if (op == OpCode.Multi)
        {
            bool isDone = outcome is { Err: ErrorCode.Ok } all && !all.Parts.Results.Any(static r => r.Type == OpCode.Error);
            return isDone
                ? OfParts(who, body, outcome!.Value)
                : [$"{who}\toperation=multiOperation\tresult={(outcome is null ? Unknown : Failure)}"];
        }
        var reader = new JuteReader(body);
        return Of(who, op, Requests.ReadWrite(op, ref reader), result, outcome?.Result.Path) is { } line ? [line] : [];
    }

    private static IEnumerable<string> OfParts(string who, ReadOnlyMemory<byte> body, WriteResult outcome)
    {
        var reader = new JuteReader(body);
        return MultiRequest.Read(ref reader).Ops
            .Zip(outcome.Parts.Results, (part, result) => Of(who, part.Type, part, Success, result.Path))
            .OfType<string>();
    }

    private static string? Of(string who, OpCode op, MultiOp request, string result, string? made)
    {
        (string operation, string more) = op switch
        {
            OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl =>
                ("create", $"\tznode_type={ModeOf(op, request.Flags)}"),
            OpCode.Delete or OpCode.DeleteContainer => ("delete", ""),
            OpCode.SetData => ("setData", ""),
            OpCode.RaiseSequence => ("raiseSequence", ""),
            OpCode.SetAcl => ("setAcl", $"\tacl={Escaped(Text(request.Acl))}"),
            _ => ("", ""),
        };
        // A created node may have a sequence number appended to its name.
        string path = result == Success && made is { Length: > 0 } ? made : request.Path;
        return operation.Length == 0 ? null : $"{who}\toperation={operation}\tznode={Escaped(path)}{more}\tresult={result}";
    }

    private static string ModeOf(OpCode op, int flags) => (op, flags) switch
    {
        (OpCode.CreateContainer, _) => "container",
        (OpCode.CreateTtl, 6) => "persistent_sequential_with_ttl",
        (OpCode.CreateTtl, _) => "persistent_with_ttl",
        (_, 0) => "persistent",
        (_, 1) => "ephemeral",
        (_, 2) => "persistent_sequential",
        (_, 3) => "ephemeral_sequential",
        (_, 4) => "container",
        _ => flags.ToString(CultureInfo.InvariantCulture),
    };

    private static string Text(IReadOnlyList<Acl> acl) => string.Join(',', Entries(acl));

    /// <summary>The entries of an ACL in their usual notation, without password hashes.</summary>
    public static IEnumerable<string> Entries(IReadOnlyList<Acl> acl)
    {
        const string letters = "rwcda", shown = "cdrwa";
        return Access.AccessRules.Redacted(acl).Select(a =>
            $"{a.Id.Scheme}:{a.Id.Name}:"
            + $"{string.Concat(shown.Where(l => (a.Perms & (1 << letters.IndexOf(l, StringComparison.Ordinal))) != 0))}");
    }

    /// <summary>The user name of an identity.</summary>
    public static string UserOf(AclId identity) => identity.Scheme == "digest" ? identity.Name.Split(':')[0] : identity.Name;

    private static string Session(long id) => $"0x{id:x}";

    // Names are separated by commas.
    private static string EscapedName(string name) => Escaped(name).Replace(",", "\\u002c", StringComparison.Ordinal);

    private static string Escaped(string text)
    {
        if (!text.Any(static c => char.IsControl(c) || c == '\\'))
        {
            return text;
        }
        var escaped = new StringBuilder();
        foreach (char c in text)
        {
            _ = char.IsControl(c) || c == '\\' ? escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}") : escaped.Append(c);
        }
        return escaped.ToString();
    }
}
