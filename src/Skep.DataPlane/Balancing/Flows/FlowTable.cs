using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Skep.DataPlane.Balancing.Configuration;
using Skep.DataPlane.Balancing.Hashing;
using Skep.DataPlane.Native;
using Skep.DataPlane.Packets;

namespace Skep.DataPlane.Balancing.Flows;

/// <summary>
/// The flows of one worker, in a fixed amount of memory. A bucket has sixteen flows, and a 16-bit tag of each flow's hash, so that all tags
/// are compared at once. If there are too many flows with only one packet, a new one replaces the oldest of these in its bucket. So a flood
/// of forged packets only replaces its own entries. If there is none to replace, or the bucket is full of active flows, the new flow is not
/// remembered. The caller then chooses the backend only by the hash, which gives the same result as long as the backends do not change.
/// </summary>
internal sealed unsafe class FlowTable : IDisposable
{
    private const int Ways = 16;
    private readonly FlowLimits _limits;
    private readonly int _bucketMask;
    private readonly int _maxEmbryonic;
    private readonly long[] _perBackend = new long[BalancerTable.MaxBackends];
    private FlowEntry* _entries;
    private ushort* _tags;
    private int _sweepAt;

    public FlowTable(FlowLimits limits)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limits.Capacity, Ways);
        _limits = limits;
        int capacity = (int)BitOperations.RoundUpToPowerOf2((uint)limits.Capacity);
        _bucketMask = capacity / Ways - 1;
        _maxEmbryonic = limits.MaxEmbryonic ?? capacity / 4;
        _entries = (FlowEntry*)LargeMemory.Allocate((nuint)capacity * FlowEntry.SizeBytes);
        _tags = (ushort*)LargeMemory.Allocate((nuint)capacity * sizeof(ushort));
    }

    public int Buckets => _bucketMask + 1;

    public int Count { get; private set; }

    public int Embryonic { get; private set; }

    /// <summary>New flows that were not remembered because their bucket was full.</summary>
    public long RefusedFull { get; private set; }

    /// <summary>
    /// New flows that were not remembered because there were too many flows with only one packet, and none of these in the bucket.
    /// </summary>
    public long RefusedEmbryonic { get; private set; }

    /// <summary>The number of flows of a backend's slot.</summary>
    public long CountOf(ushort slot) => Volatile.Read(ref _perBackend[slot]);

    /// <summary>Prefetches the tags of a bucket.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void PrefetchTags(ulong hash)
    {
        if (Sse.IsSupported)
        {
            Sse.Prefetch0(_tags + (nint)Bucket(hash) * Ways);
        }
    }

    /// <summary>Prefetches the flow's entry; call <see cref="PrefetchTags"/> some time before.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void PrefetchEntry(ulong hash)
    {
        nint first = (nint)Bucket(hash) * Ways;
        uint matches = Matches(first, Tag(hash));
        if (matches != 0 && Sse.IsSupported)
        {
            Sse.Prefetch0(_entries + first + BitOperations.TrailingZeroCount(matches));
        }
    }

    /// <summary>Finds an active flow; returns a null reference if there is none.</summary>
    public ref FlowEntry Find(scoped in FlowKey key, ulong hash, uint nowMs)
    {
        nint first = (nint)Bucket(hash) * Ways;
        for (uint matches = Matches(first, Tag(hash)); matches != 0; matches &= matches - 1)
        {
            nint at = first + BitOperations.TrailingZeroCount(matches);
            if (_entries[at].Key.Equals(key))
            {
                if (!IsExpired(in _entries[at], nowMs))
                {
                    return ref _entries[at];
                }
                Remove(at);
                break;
            }
        }
        return ref Unsafe.NullRef<FlowEntry>();
    }

    /// <summary>
    /// Whether the flow seems to be in this table. Other workers may call this at any time without a lock. If the entry changes meanwhile,
    /// the result can be wrong. This does little harm: one packet is then sent by its hash, or handed over in vain.
    /// </summary>
    public bool SeemsToHold(scoped in FlowKey key, ulong hash)
    {
        nint first = (nint)Bucket(hash) * Ways;
        for (uint matches = Matches(first, Tag(hash)); matches != 0; matches &= matches - 1)
        {
            if (_entries[first + BitOperations.TrailingZeroCount(matches)].Key.Equals(key))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Adds a flow, which must not exist yet; returns a null reference if there is no space.</summary>
    public ref FlowEntry Insert(scoped in FlowKey key, ulong hash, Backend backend, uint nowMs)
    {
        nint first = (nint)Bucket(hash) * Ways;
        bool isFlood = Embryonic >= _maxEmbryonic;
        uint free = isFlood ? 0 : Matches(first, 0);
        nint at = free != 0 ? first + BitOperations.TrailingZeroCount(free) : Evict(first, nowMs, evenExpired: !isFlood);
        if (at < 0)
        {
            RefusedEmbryonic += isFlood ? 1 : 0;
            RefusedFull += isFlood ? 0 : 1;
            return ref Unsafe.NullRef<FlowEntry>();
        }
        ref FlowEntry entry = ref _entries[at];
        entry = default;
        entry.Key = key;
        entry.State = FlowState.Embryonic;
        entry.LastSeenMs = nowMs;
        entry.Slot = backend.Slot;
        entry.Generation = backend.Generation;
        _tags[at] = Tag(hash);
        Count++;
        Embryonic++;
        _perBackend[backend.Slot]++;
        return ref entry;
    }

    /// <summary>Changes the backend of a flow.</summary>
    public void Move(ref FlowEntry entry, Backend to)
    {
        _perBackend[entry.Slot]--;
        _perBackend[to.Slot]++;
        entry.Slot = to.Slot;
        entry.Generation = to.Generation;
    }

    public void SetState(ref FlowEntry entry, FlowState state)
    {
        Embryonic += (state == FlowState.Embryonic ? 1 : 0) - (entry.State == FlowState.Embryonic ? 1 : 0);
        entry.State = state;
    }

    /// <summary>Removes expired flows from the next buckets, so that the counts are right even without traffic.</summary>
    public void Sweep(int buckets, uint nowMs)
    {
        for (; buckets > 0; buckets--, _sweepAt++)
        {
            nint first = (nint)(_sweepAt & _bucketMask) * Ways;
            for (uint used = ~Matches(first, 0) & 0xFFFF; used != 0; used &= used - 1)
            {
                nint at = first + BitOperations.TrailingZeroCount(used);
                if (IsExpired(in _entries[at], nowMs))
                {
                    Remove(at);
                }
            }
        }
    }

    // Replaces an expired flow first, then the oldest flow with only one packet. Active flows stay. If there are too many flows with only
    // one packet, replacing an expired one of another kind would add one more.
    private nint Evict(nint first, uint nowMs, bool evenExpired)
    {
        nint oldest = -1;
        uint oldestAge = 0;
        for (nint at = first; at < first + Ways; at++)
        {
            ref FlowEntry entry = ref _entries[at];
            if (evenExpired && IsExpired(in entry, nowMs))
            {
                Remove(at);
                return at;
            }
            uint age = nowMs - entry.LastSeenMs;
            if (entry.State == FlowState.Embryonic && (oldest < 0 || age > oldestAge))
            {
                (oldest, oldestAge) = (at, age);
            }
        }
        if (oldest >= 0)
        {
            Remove(oldest);
        }
        return oldest;
    }

    private void Remove(nint at)
    {
        ref FlowEntry entry = ref _entries[at];
        Count--;
        Embryonic -= entry.State == FlowState.Embryonic ? 1 : 0;
        _perBackend[entry.Slot]--;
        entry.State = FlowState.Free;
        _tags[at] = 0;
    }

    private bool IsExpired(in FlowEntry entry, uint nowMs) => nowMs - entry.LastSeenMs >= entry.State switch
    {
        FlowState.Embryonic => _limits.EmbryonicMs,
        FlowState.Closing => _limits.ClosingMs,
        _ => entry.Key.Protocol == IpProtocol.Tcp ? _limits.TcpMs : _limits.UdpMs,
    };

    // One bit for each of the bucket's flows. Vectors have 128 bits here, because swarmd is compiled for processors without AVX.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private uint Matches(nint first, ushort tag)
    {
        var wanted = Vector128.Create(tag);
        Vector128<short> low = Vector128.Equals(Vector128.LoadAligned(_tags + first), wanted).AsInt16();
        Vector128<short> high = Vector128.Equals(Vector128.LoadAligned(_tags + first + Ways / 2), wanted).AsInt16();
        return (Sse2.IsSupported ? Sse2.PackSignedSaturate(low, high) : Vector128.Narrow(low, high)).ExtractMostSignificantBits();
    }

    private int Bucket(ulong hash) => (int)hash & _bucketMask;

    // 0 marks a free entry. The tag uses other bits of the hash than those that choose the bucket.
    private static ushort Tag(ulong hash) => (ushort)(hash >> 40) is var tag and not 0 ? tag : (ushort)1;

    public void Dispose()
    {
        NativeMemory.AlignedFree(_entries);
        NativeMemory.AlignedFree(_tags);
        _entries = null;
        _tags = null;
    }
}
