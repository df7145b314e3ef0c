using Skep.Jute;

namespace Skep.Coordination.Replication;

/// <summary>Which requests go through the group, and how their bodies are read.</summary>
internal static class Requests
{
    /// <summary>Whether a request changes the tree or the session's identities, and so needs consensus.</summary>
    public static bool IsWrite(OpCode op) => op is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl
        or OpCode.Delete or OpCode.SetData or OpCode.SetAcl or OpCode.Multi or OpCode.CloseSession or OpCode.RaiseSequence;

    /// <summary>Reads a single write's body.</summary>
    /// <exception cref="JuteFormatException">The request is malformed.</exception>
    public static MultiOp ReadWrite(OpCode op, ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.SetAcl:
                var acl = SetAclRequest.Read(ref reader);
                return new MultiOp(op, acl.Path, null, acl.Acl, 0, 0, acl.Version);
            case OpCode.RaiseSequence:
                var raise = VersionedPathRequest.Read(ref reader);
                return new MultiOp(op, raise.Path, null, [], 0, 0, raise.Version);
            case OpCode.DeleteContainer:
                return new MultiOp(op, PathRequest.Read(ref reader).Path, null, [], 0, 0, -1);
            default:
                return MultiOp.Read(op, ref reader);
        }
    }

    /// <summary>Whether every member can parse a write's body. Checked before it is proposed.</summary>
    public static bool CanRead(OpCode op, ReadOnlyMemory<byte> body)
    {
        try
        {
            var reader = new JuteReader(body);
            if (op == OpCode.Multi)
            {
                return MultiRequest.Read(ref reader).Ops.All(static part => part.Type is not (OpCode.GetData or OpCode.GetChildren));
            }
            else if (op != OpCode.CloseSession)
            {
                _ = ReadWrite(op, ref reader);
            }
            return true;
        }
        catch (JuteFormatException)
        {
            return false;
        }
    }
}
