using System.CommandLine;
using System.Net.Sockets;
using System.Text;
using Skep.Linux;

namespace Swarmctl.Connection;

/// <summary>
/// <c>swarmctl dial-stdio</c>: connects standard input and output to the control socket. <see cref="SshConnection"/> runs it on the
/// manager's machine; users do not call it.
/// </summary>
internal static class DialCommand
{
    public const string Name = "dial-stdio";

    public static Command Make()
    {
        var command = new Command(Name, "Connect standard input and output to the control socket") { Hidden = true };
        command.SetAction((parsed, ct) =>
            RunAsync((CommandEnvironment)parsed.InvocationConfiguration, parsed.GetValue(GlobalFlags.Socket)!, ct));
        return command;
    }

    private static async Task<int> RunAsync(CommandEnvironment around, string path, CancellationToken ct)
    {
        Socket socket;
        try
        {
            socket = await UnixSocket.ConnectAsync(path, ct);
        }
        catch (SocketException e)
        {
            // Not 255, which ssh uses for its own errors.
            string reason = ControlConnection.WhyRefused(e, path);
            around.Error.WriteLine($"Error: cannot connect to {path}: {reason}. Is swarmd running on that machine?");
            return 1;
        }
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        await using Stream output = around.KeyOutput();
        await output.WriteAsync(Encoding.ASCII.GetBytes(SshConnection.Ready), ct);
        await output.FlushAsync(ct);
        // Ends with whichever side ends first.
        await Task.WhenAny(around.OpenInput().CopyToAsync(stream, ct), stream.CopyToAsync(output, ct));
        return 0;
    }
}
