using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Skep.Linux;

namespace Skep.Networking.Tests.Routing;

/// <summary>A network namespace that ends with this object, or with the test process.</summary>
internal sealed class Namespace : IDisposable
{
    private readonly Process _holder = Process.Start(Piped("unshare", ["--net", "sh", "-c", "ip link set lo up && echo up && exec cat"]))!;

    public Namespace() => Assert.Equal("up", _holder.StandardOutput.ReadLine());

    public int Id => _holder.Id;

    public Process Start(params string[] command) => Process.Start(Piped("nsenter", ["--target", $"{Id}", "--net", .. command]))!;

    public string Run(string script)
    {
        using Process shell = Start("sh", "-ec", $"exec 2>&1\n{script}");
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, output);
        return output.Trim();
    }

    /// <summary>Connects another namespace to one of this one's bridges. Its link is eth0.</summary>
    public void Attach(Namespace other, string bridge, string address, int mtu = 1500)
    {
        Run($"ip link add v{other.Id} type veth peer name eth0 netns {other.Id}; ip link set v{other.Id} mtu {mtu} master {bridge} up");
        other.Run($"ip address add {address}/24 dev eth0; ip link set eth0 mtu {mtu} up");
    }

    public Socket NewSocket() => NamespaceThread.Run(Id, static () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, 0));

    public Socket Listen(IPEndPoint address)
    {
        Socket socket = NewSocket();
        socket.Bind(address);
        socket.Listen();
        return socket;
    }

    public void Dispose()
    {
        _holder.StandardInput.Close();
        _holder.WaitForExit();
        _holder.Dispose();
    }

    private static ProcessStartInfo Piped(string program, string[] arguments) =>
        new(program, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true };
}
