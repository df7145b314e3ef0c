using System.Runtime.InteropServices;
using Skep.DataPlane.Balancing.Hashing;

namespace Skep.DataPlane.Balancing.Flows;

/// <summary>The state of a flow.</summary>
internal enum FlowState : byte
{
    /// <summary>The entry is not used.</summary>
    Free,

    /// <summary>
    /// Only one packet has been seen. Anybody can forge one, so the number of these entries is limited, and they are replaced first.
    /// </summary>
    Embryonic,

    /// <summary>More than one packet of the client has been seen.</summary>
    Established,

    /// <summary>Both sides have closed the connection, or one has reset it.</summary>
    Closing,
}

/// <summary>A remembered flow; exactly one cache line.</summary>
[StructLayout(LayoutKind.Sequential, Size = SizeBytes)]
internal struct FlowEntry
{
    public const int SizeBytes = 64;
    public FlowKey Key;
    public uint LastSeenMs;
    public uint Generation;
    public ushort Slot;
    public FlowState State;
    public FinSeen Fins;
    private ushort _clientMacHigh;
    public byte ClientPortIndex;
    private uint _clientMacLow;

    /// <summary>The Ethernet address from which the client's packets arrive; replies are sent there.</summary>
    public ulong ClientMac
    {
        readonly get => ((ulong)_clientMacHigh << 32) | _clientMacLow;
        set => (_clientMacHigh, _clientMacLow) = ((ushort)(value >> 32), (uint)value);
    }
}

/// <summary>The sides that have sent a FIN.</summary>
[Flags]
internal enum FinSeen : byte
{
    None = 0,
    Client = 1,
    Server = 2,
}
