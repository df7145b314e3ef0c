using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Replication;

/// <summary>
/// Receives the outcome of each write, in the order of application. Every member sees all writes, and responds to its own clients.
/// </summary>
internal interface IOutcomes
{
    /// <summary>A connection opened or resumed a session; null if no session has that id and password.</summary>
    void Attached(long token, long sessionId, Session? session);

    /// <summary>A client's request was applied, or refused.</summary>
    void Completed(long sessionId, int epoch, long number, in WriteResult outcome);

    /// <summary>A session was closed or has expired; the changes are the deletions of its ephemeral nodes.</summary>
    void Ended(long sessionId, IReadOnlyList<Change> changes);

    /// <summary>The tree changed. Called before the response to the write.</summary>
    void Changed(Change change);

    /// <summary>A write exceeded a quota, and was applied or rejected.</summary>
    void ExceededQuota(in OverQuota over);
}

/// <summary>The response to a write.</summary>
/// <param name="Op">The request's type, which determines the response's format.</param>
/// <param name="Zxid">The write's zxid.</param>
/// <param name="Err">The error; Ok for a multi, even if one of its operations failed.</param>
/// <param name="Result">Of a single write.</param>
/// <param name="Parts">Of a multi.</param>
internal readonly record struct WriteResult(OpCode Op, long Zxid, ErrorCode Err, MultiResult Result, MultiResponse Parts)
{
    /// <summary>Writes what follows the header; nothing where the request failed.</summary>
    public void WriteBody(ref JuteWriter writer)
    {
        if (Err != ErrorCode.Ok)
        {
            return;
        }
        switch (Op)
        {
            case OpCode.Create:
                writer.WriteString(Result.Path);
                break;
            case OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                new Create2Response(Result.Path, Result.Stat).Write(ref writer);
                break;
            case OpCode.SetData or OpCode.SetAcl:
                Result.Stat.Write(ref writer);
                break;
            case OpCode.Multi:
                Parts.Write(ref writer);
                break;
            default:
                break;
        }
    }
}
