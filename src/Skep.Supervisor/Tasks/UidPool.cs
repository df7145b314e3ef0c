namespace Skep.Supervisor.Tasks;

/// <summary>
/// Assigns user ids to tasks that name no user. Each task gets an id that no other task has, so that tasks cannot send signals to each
/// other, or trace or read each other. The ids are between 0x70000000 and 0x7FFFFFFF, a range that users, distributions, systemd and user
/// namespaces do not use. Every node of a machine has its own 4,096 ids, derived from its state directory.
/// </summary>
internal sealed class UidPool(ulong nodeHash)
{
    private const int Size = 4096;

    private readonly uint _first = 0x7000_0000u + ((uint)(nodeHash & 0xFFFF) * Size);
    private readonly HashSet<uint> _taken = [];
    private int _next;

    /// <summary>Reserves a free id; null if there is none. An id that became free is reused only after all others.</summary>
    public uint? Take()
    {
        for (int i = 0; i < Size; i++)
        {
            uint uid = _first + (uint)((_next + i) % Size);
            if (_taken.Add(uid))
            {
                _next = (_next + i + 1) % Size;
                return uid;
            }
        }
        return null;
    }

    /// <summary>Reserves the id of a task from before a restart.</summary>
    public void Claim(uint uid) => _taken.Add(uid);

    public void Release(uint uid) => _taken.Remove(uid);
}
