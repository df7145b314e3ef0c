using System.Runtime.InteropServices;
using System.Text;
using Skep.DataPlane.Native;
using Skep.Linux;

namespace Skep.DataPlane.Ports.AfXdp;

/// <summary>
/// Skep's XDP program on a device. It is attached by a link, which the kernel removes when its last descriptor is closed: when this object
/// is disposed, or when the process ends for any reason.
/// </summary>
internal sealed class XdpProgram : IDisposable
{
    /// <summary>The name of the program and its map in bpftool.</summary>
    public const string Label = "skep_xsk";
    private const uint GenericMode = 1 << 1, DriverMode = 1 << 2;
    private const int NoSpace = 28, Range = 34;
    private readonly string _device;
    private int _map = -1, _program = -1, _link = -1;

    /// <summary>Loads and attaches the program. Until a socket is added, all frames go to the kernel.</summary>
    /// <param name="device">The name of the device.</param>
    /// <param name="index">The index of the device in the network namespace of the calling thread.</param>
    /// <param name="queues">One more than the highest queue that will be used.</param>
    /// <param name="generic">Whether to use the kernel's general receive path instead of the driver.</param>
    /// <exception cref="IOException">This fails; the message says why, and what is needed.</exception>
    public XdpProgram(string device, int index, int queues, bool generic)
    {
        _device = device;
        try
        {
            _map = Checked(Bpf.CreateXskMap(Label, queues),
                "cannot create the XSK map (this needs root, or CAP_BPF and CAP_NET_ADMIN; before Linux 5.11 also a "
                + "memlock limit, ulimit -l)");
            Load();
            Attach(index, generic);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>
    /// Whether it runs in the kernel's general receive path, because that was requested, or the driver does not support XDP.
    /// </summary>
    public bool IsGeneric { get; private set; }

    /// <summary>Redirects the frames of a queue to a socket.</summary>
    public void Route(int queue, int socket) =>
        Checked(Bpf.SetMapEntry(_map, (uint)queue, (uint)socket), $"queue {queue} of '{_device}' cannot be redirected to the socket");

    private void Load()
    {
        ulong[] instructions = XdpInstructions.Assemble(_map);
        _program = Bpf.LoadXdp(Label, instructions, []);
        if (_program >= 0)
        {
            return;
        }
        int error = Marshal.GetLastPInvokeError();
        byte[] log = new byte[65_536];
        _program = Bpf.LoadXdp(Label, instructions, log);
        if (_program < 0)
        {
            string message = Encoding.UTF8.GetString(log.AsSpan(0, Math.Max(0, log.AsSpan().IndexOf((byte)0)))).Trim();
            throw Libc.Failed(
                $"the kernel refuses the XDP program (this needs root, or CAP_BPF and CAP_NET_ADMIN); its verifier reports: "
                + $"{(message.Length == 0 ? "nothing" : message)}",
                error);
        }
    }

    private void Attach(int index, bool generic)
    {
        _link = Bpf.LinkXdp(_program, index, generic ? GenericMode : DriverMode);
        if (_link < 0 && !generic && Marshal.GetLastPInvokeError() == Libc.EOPNOTSUPP)
        {
            generic = true;
            _link = Bpf.LinkXdp(_program, index, GenericMode);
        }
        IsGeneric = generic;
        if (_link >= 0)
        {
            return;
        }
        int error = Marshal.GetLastPInvokeError();
        throw Libc.Failed(error switch
        {
            Libc.EBUSY or Libc.EEXIST => $"'{_device}' has an XDP program already: {XdpAttached.Describe(_device, index)}",
            Libc.EPERM => $"cannot attach an XDP program to '{_device}' (this needs root, or CAP_NET_ADMIN and CAP_BPF)",
            Libc.EINVAL =>
                $"'{_device}' does not support XDP programs attached by a link (this needs Linux 5.9, and a device without a bond or "
                + "bridge that has an XDP program)",
            Range =>
                $"frames of '{_device}' or its peer may be too long for XDP: lower the MTU (ip link set {_device} mtu 1500, at "
                + "both ends of a veth pair)",
            NoSpace =>
                $"'{_device}' has fewer receive queues than its veth peer has send queues, or no queue left for XDP: ethtool -L {_device}",
            _ => $"cannot attach an XDP program to '{_device}'",
        }, error);
    }

    private static int Checked(int result, string otherwise) => result < 0 ? throw Libc.Failed(otherwise) : result;

    public void Dispose()
    {
        // Detach the link first, so that no frame is redirected to a closed socket. Closing the link is not enough: a child of this process
        // may hold a copy of its descriptor between fork and exec.
        if (_link >= 0)
        {
            _ = Bpf.DetachLink(_link);
        }
        Close(ref _link);
        Close(ref _program);
        Close(ref _map);
    }

    private static void Close(ref int descriptor)
    {
        if (descriptor >= 0)
        {
            _ = Libc.Close(descriptor);
            descriptor = -1;
        }
    }
}
