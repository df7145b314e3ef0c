using System.Net;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;

namespace Skep.Networking.Tests.Wanted;

/// <summary>Changes all inputs of a node at random, in any order, including orders that managers never send.</summary>
internal sealed class RandomHistory(int seed)
{
    private readonly Random _random = new(seed);
    private readonly Dictionary<string, EndpointEntry> _entries = [];

    public WantedState State { get; } = Sample.State();

    /// <summary>The same inputs, applied at once to a new state.</summary>
    public WantedState FromScratch()
    {
        WantedState fresh = Sample.State([.. _entries.Values]);
        fresh.SetDataPath(State.View.Path, State.View.Encryption);
        fresh.SetHost(State.View.Host);
        Array.ForEach([.. State.View.Conflicts], port => fresh.SetConflict(port, true));
        return fresh.With([.. State.View.LocalTasks.Values]);
    }

    public Changes Step()
    {
        for (int i = Next(6); i >= 0; i--)
        {
            Change();
        }
        return State.Commit();
    }

    private int Next(int count) => _random.Next(count);

    private void Change()
    {
        var port = new PortKey(8080 + Next(2), IsUdp: Next(2) == 0);
        int task = 2 + Next(10);
        switch (Next(14))
        {
            case 0:
                Set(Sample.Node(Next(4), 4789 + Next(2)));
                break;
            case 1:
                Set(Sample.Service(Next(3), Next(2)));
                break;
            case 2 or 3 or 4:
                Set(Sample.Task(Next(3), task % 2, task, Next(4), serving: Next(4) > 0));
                break;
            case 5:
                Set(Sample.Port(port, local: Next(3) == 0, ipv6: Next(4) == 0));
                break;
            case 6:
                Set(Sample.PortNode(port, Next(4), 1 + Next(3)));
                break;
            case 7 or 8:
                LocalTask local = Next(3) == 0 ? Sample.Process(task, port) : Sample.Container(Next(3), task, port);
                State.SetTask(local.Id, Next(2) == 0 ? null : local with { IsWithdrawn = Next(4) == 0 });
                break;
            case 9:
                State.SetConflict(port, Next(4) == 0);
                break;
            case 10:
                IPAddress[] listeners = [IPAddress.Any, IPAddress.IPv6Any, IPAddress.Loopback, Sample.Path.Address];
                State.SetHost(Sample.Host((port with { Port = 80 }, listeners[Next(4)])) with { HasIPv6 = Next(6) > 0 });
                break;
            case 11 or 12:
                Set(Sample.RouteTask(task, Next(2), 80, 80 + (uint)Next(2)));
                break;
            default:
                EncryptionPhase encryption = Next(3) == 0 ? EncryptionPhase.Require : EncryptionPhase.Off;
                State.SetDataPath(Sample.Path with { UplinkMtu = 1400 + (100 * Next(2)) }, encryption);
                break;
        }
    }

    private void Set(EndpointEntry entry)
    {
        _entries.Remove(entry.Key, out EndpointEntry? before);
        bool removes = Next(4) == 0;
        if (!removes)
        {
            _entries[entry.Key] = entry;
        }
        State.Change(before, removes ? null : entry);
    }
}
