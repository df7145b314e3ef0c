using System.Globalization;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Skep.Linux;
using Skep.Node.Preflight.Facts;

namespace Skep.Node.Listeners;

/// <summary>Marks a connection that came in by the control socket.</summary>
/// <param name="SystemUser">Who has connected; empty for this process's own gateways, and if the kernel does not tell.</param>
internal sealed record ControlSocketFeature(string SystemUser)
{
    private const int MaxNameLength = 32;

    public static ControlSocketFeature Of(ConnectionContext connection)
    {
        if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket
            || UnixSocket.PeerOf(socket) is not { } peer || peer.ProcessId == Environment.ProcessId)
        {
            return new("");
        }

        // Under sudo the caller is root, and the kernel still knows who has logged in.
        uint user = peer.UserId == 0 ? LoginUserOf(peer.ProcessId) ?? 0 : peer.UserId;
        string number = user.ToString(CultureInfo.InvariantCulture), name = MachineUsers.NameOf(number);
        return new(IsName(name) ? name : number);
    }

    /// <summary>Whether a text can stand in a header and a log as a user's name.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= MaxNameLength && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '@');

    private static uint? LoginUserOf(int processId)
    {
        try
        {
            string text = File.ReadAllText($"/proc/{processId}/loginuid");
            return uint.TryParse(text, CultureInfo.InvariantCulture, out uint user) && user != uint.MaxValue ? user : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended or is in another PID namespace, or the kernel has no auditing.
            return null;
        }
    }
}
