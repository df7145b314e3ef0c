namespace Skep.Coordination.Serving;

/// <summary>A client's protocol, as detected from its first byte.</summary>
internal enum Spoken
{
    /// <summary>ZooKeeper's protocol: a length begins with 0, since none is as long as 16 MiB.</summary>
    Frames,

    /// <summary>One of ZooKeeper's four-letter words.</summary>
    Word,

    /// <summary>A TLS handshake.</summary>
    Tls,

    /// <summary>HTTP, whose methods are in capitals.</summary>
    Http,

    /// <summary>Something else.</summary>
    Unknown,
}

internal static class FirstByte
{
    private const byte TlsHandshake = 0x16;

    public static Spoken Detect(byte first) => first switch
    {
        0 => Spoken.Frames,
        TlsHandshake => Spoken.Tls,
        >= (byte)'a' and <= (byte)'z' => Spoken.Word,
        >= (byte)'A' and <= (byte)'Z' => Spoken.Http,
        _ => Spoken.Unknown,
    };
}
