namespace Skep.Jute;

/// <summary>
/// The first frame on a connection. Clients older than 3.4 omit the last field: <see cref="ReadOnly"/> is null then, and the response omits
/// it, too.
/// </summary>
public readonly record struct ConnectRequest(
    int ProtocolVersion, long LastZxidSeen, int TimeoutMs, long SessionId, ReadOnlyMemory<byte>? Password, bool? ReadOnly)
    : IJuteRecord<ConnectRequest>
{
    /// <inheritdoc/>
    public static ConnectRequest Read(ref JuteReader reader) => new(
        reader.ReadInt(), reader.ReadLong(), reader.ReadInt(), reader.ReadLong(), reader.ReadBuffer(),
        reader.Remaining > 0 ? reader.ReadBool() : null);

    /// <inheritdoc/>
    public void Write(ref JuteWriter writer)
    {
        writer.WriteInt(ProtocolVersion);
        writer.WriteLong(LastZxidSeen);
        writer.WriteInt(TimeoutMs);
        writer.WriteLong(SessionId);
        writer.WriteBuffer(Password);
        if (ReadOnly is bool readOnly)
        {
            writer.WriteBool(readOnly);
        }
    }
}

/// <summary>The response to <see cref="ConnectRequest"/>; a timeout of 0 means that the session has expired.</summary>
public readonly record struct ConnectResponse(
    int ProtocolVersion, int TimeoutMs, long SessionId, ReadOnlyMemory<byte>? Password, bool? ReadOnly) : IJuteRecord<ConnectResponse>
{
    /// <inheritdoc/>
    public static ConnectResponse Read(ref JuteReader reader) => new(
        reader.ReadInt(), reader.ReadInt(), reader.ReadLong(), reader.ReadBuffer(), reader.Remaining > 0 ? reader.ReadBool() : null);

    /// <inheritdoc/>
    public void Write(ref JuteWriter writer)
    {
        writer.WriteInt(ProtocolVersion);
        writer.WriteInt(TimeoutMs);
        writer.WriteLong(SessionId);
        writer.WriteBuffer(Password);
        if (ReadOnly is bool readOnly)
        {
            writer.WriteBool(readOnly);
        }
    }
}
