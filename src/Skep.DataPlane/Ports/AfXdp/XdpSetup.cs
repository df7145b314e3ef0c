using Skep.DataPlane.Buffers;
using Skep.DataPlane.Native;
using Skep.DataPlane.Packets;
using Skep.Linux;

namespace Skep.DataPlane.Ports.AfXdp;

/// <summary>Prepares a device for AF_XDP, and records what was done in another way than requested.</summary>
internal sealed class XdpSetup : IDisposable
{
    private const int VlanTagsBytes = 8;
    private readonly List<string> _notes = [];
    // An AF_XDP socket cannot be used to query devices.
    private readonly KernelSocket _socket = new(KernelSocket.Internet);
    private readonly string _device;
    private readonly AfXdpOptions _options;
    private readonly int _queues;

    /// <summary>Reads the properties of the device.</summary>
    /// <exception cref="IOException">The device does not exist, is down, or does not have these queues.</exception>
    public XdpSetup(string device, AfXdpOptions options, int queues)
    {
        (_device, _options, _queues) = (device, options, queues);
        try
        {
            Index = NetDevice.Index(_socket.Descriptor, device);
            Mac = NetDevice.Mac(_socket.Descriptor, device);
            MtuBytes = NetDevice.Mtu(_socket.Descriptor, device);
            Look();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The index of the device.</summary>
    public int Index { get; }

    /// <summary>Its Ethernet address.</summary>
    public MacAddress Mac { get; }

    /// <summary>The maximum size of an IP packet.</summary>
    public int MtuBytes { get; }

    public IReadOnlyList<string> Notes => _notes;

    /// <summary>Whether the device passes on frames whose sender has not completed the checksum.</summary>
    public bool HandsOverPartialChecksums { get; private set; }

    /// <summary>Binds a socket to a queue, with zero copy if that was requested and is possible.</summary>
    public void Bind(XdpSocket socket, int queue)
    {
        int error;
        if (_options.ZeroCopy && socket.IsUnaligned)
        {
            Note($"frames of '{_device}' are copied: zero copy needs a pool whose buffers do not cross page boundaries");
        }
        else if (_options.ZeroCopy)
        {
            error = socket.Bind(Index, queue, zeroCopy: true);
            if (error == 0)
            {
                return;
            }
            string driver = Ethtool.Driver(_socket.Descriptor, _device);
            Note(
                $"frames of '{_device}' are copied: the driver{(driver.Length == 0 ? "" : " " + driver)} does not support "
                + $"zero copy (errno {error})");
        }
        error = socket.Bind(Index, queue, zeroCopy: false);
        if (error != 0)
        {
            throw Libc.Failed(error switch
            {
                Libc.EBUSY => $"queue {queue} of '{_device}' belongs to another AF_XDP socket",
                Libc.EINVAL => $"'{_device}' has no queue {queue} for receiving and sending",
                _ => $"the socket cannot be bound to queue {queue} of '{_device}'",
            }, error);
        }
    }

    /// <summary>Disables settings that do not work with XDP, after the program was attached.</summary>
    public void Attached(bool generic, PacketPool pool)
    {
        bool inMemory = Ethtool.Driver(_socket.Descriptor, _device) is "veth" or "tun";
        HandsOverPartialChecksums = generic || inMemory;
        if (generic)
        {
            _notes.Add(_options.Generic
                ? $"the XDP program of '{_device}' runs in generic (SKB) mode, as requested"
                : $"the driver of '{_device}' does not support XDP, so the program runs in generic (SKB) "
                + "mode, which is slower");
            // In the general receive path, joined segments would be too long for a buffer.
            if (Ethtool.SwitchOffGro(_socket.Descriptor, _device))
            {
                _notes.Add($"gro of '{_device}' was disabled, and stays disabled. To enable it again: ethtool -K {_device} gro on");
            }
            if (inMemory)
            {
                _notes.Add(
                    $"frames that rely on segmentation offload of '{_device}' are lost: disable that at the other end with "
                    + "ethtool -K … tso off gso off");
            }
        }
        // A device without hardware does not remove tags.
        uint off = inMemory ? 0 : Ethtool.SwitchOffFlags(_socket.Descriptor, _device, Ethtool.FlagVlanTags | Ethtool.FlagLargeReceive);
        if ((off & Ethtool.FlagVlanTags) != 0)
        {
            _notes.Add(
                $"rxvlan of '{_device}' was disabled, and stays disabled, because tags that the device strips would be lost. To enable it "
                + $"again: ethtool -K {_device} rxvlan on");
        }
        if ((off & Ethtool.FlagLargeReceive) != 0)
        {
            _notes.Add($"lro of '{_device}' was disabled, and stays disabled. To enable it again: ethtool -K {_device} lro on");
        }
        int longest = MtuBytes + PacketParser.EthernetBytes + VlanTagsBytes, holds = pool.StrideBytes - XdpSocket.HeadroomBytes;
        if (longest > holds)
        {
            _notes.Add(
                $"frames of '{_device}' with more than {holds} bytes are lost (its MTU allows {longest}): use a pool with buffers of "
                + "4096 bytes, or a smaller MTU");
        }
    }

    // Adds a note only once, even if it applies to every queue.
    private void Note(string note)
    {
        if (!_notes.Contains(note))
        {
            _notes.Add(note);
        }
    }

    private void Look()
    {
        if (!NetDevice.IsUp(_socket.Descriptor, _device))
        {
            throw new IOException($"'{_device}' is down: ip link set {_device} up");
        }
        if (Ethtool.ReceiveQueues(_socket.Descriptor, _device) is { } queues)
        {
            int end = _options.Queue + _queues;
            if (end > queues)
            {
                throw new IOException(_queues == 1
                    ? $"'{_device}' has no queue {_options.Queue}: it has {queues}, counted from 0"
                    : $"'{_device}' has too few queues for {_queues} workers, starting at queue {_options.Queue}: it has {queues}; "
                    + $"increase their number (ethtool -L {_device} combined {end}, veth: rx {end} tx {end}), or use fewer workers");
            }
            if (queues > _queues)
            {
                string served = _queues == 1
                    ? $"queue {_options.Queue} of {queues} of '{_device}' is"
                    : $"queues {_options.Queue} to {end - 1} of {queues} of '{_device}' are";
                _notes.Add(
                    $"{served} used here; frames from the other queues go to the kernel. To receive all frames here: ethtool -L "
                    + $"{_device} combined {_queues} (veth: rx {_queues})");
            }
        }
    }

    public void Dispose() => _socket.Dispose();
}
