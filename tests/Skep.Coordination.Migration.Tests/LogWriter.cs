using System.Buffers;
using System.IO.Hashing;
using Skep.Coordination.Migration.Files;
using Skep.Jute;

namespace Skep.Coordination.Migration.Tests;

/// <summary>Makes logs as ZooKeeper writes them.</summary>
internal sealed class LogWriter
{
    private static readonly Acl[] Open = [new Acl(31, new AclId("world", "anyone"))];
    private readonly ArrayBufferWriter<byte> _file = new();

    public LogWriter()
    {
        var jute = new JuteWriter(_file);
        jute.WriteInt(LogReader.Magic);
        jute.WriteInt(2);
        jute.WriteLong(0);
    }

    public delegate void Body(JuteWriter writer);

    /// <summary>The file, with as many zeros behind as ZooKeeper may have reserved.</summary>
    public byte[] ToArray(int zeros = 0) => [.. _file.WrittenSpan, .. new byte[zeros]];

    public LogWriter Add(long zxid, OpCode type, Body body, long session = 7, bool digest = true)
    {
        var record = new ArrayBufferWriter<byte>();
        var jute = new JuteWriter(record);
        jute.WriteLong(session);
        jute.WriteInt(1);
        jute.WriteLong(zxid);
        jute.WriteLong(1_000_000 + zxid);
        jute.WriteInt((int)type);
        body(jute);
        if (digest)
        {
            jute.WriteInt(2);
            jute.WriteLong(99);
        }
        var output = new JuteWriter(_file);
        output.WriteLong(Adler32.HashToUInt32(record.WrittenSpan));
        output.WriteBuffer(record.WrittenMemory.ToArray());
        _file.Write("B"u8);
        return this;
    }

    public LogWriter Create(long zxid, string path, string data, int parentCreations, bool ephemeral = false, Acl[]? acl = null) =>
        Add(zxid, OpCode.Create, w => WriteCreate(w, path, data, parentCreations, ephemeral, acl));

    public static void WriteCreate(
        JuteWriter writer, string path, string data, int parentCreations, bool ephemeral = false, Acl[]? acl = null)
    {
        writer.WriteString(path);
        writer.WriteBuffer(System.Text.Encoding.UTF8.GetBytes(data));
        writer.WriteRecords(acl ?? Open);
        writer.WriteBool(ephemeral);
        writer.WriteInt(parentCreations);
    }
}
