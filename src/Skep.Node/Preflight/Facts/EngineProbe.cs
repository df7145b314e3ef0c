using System.Net.Sockets;
using Skep.Linux;

namespace Skep.Node.Preflight.Facts;

/// <summary>Pings the container engine's API.</summary>
internal static class EngineProbe
{
    private static readonly string[] Binaries = ["/usr/bin/dockerd", "/usr/local/bin/dockerd", "/usr/sbin/dockerd", "/snap/bin/dockerd"];

    public static bool IsInstalled => Binaries.Any(File.Exists);

    /// <summary>Whether the socket is meant to be Podman's, or the machine has no other engine.</summary>
    public static bool ExpectsPodman(string socket) =>
        File.Exists("/usr/bin/podman") && (!IsInstalled || Path.GetFileName(socket) == "podman.sock");

    public static async Task<EngineResponse> ProbeAsync(string socket, CancellationToken ct)
    {
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (_, token) => new NetworkStream(
                    await UnixSocket.ConnectAsync(socket, token), ownsSocket: true),
            });
            using HttpResponseMessage response = await http.GetAsync(new Uri("http://engine/_ping"), ct);
            // Every engine names its API's version there, Podman too.
            if (!response.IsSuccessStatusCode || !response.Headers.Contains("Api-Version"))
            {
                return EngineResponse.AnotherProgram;
            }
            string? podman = response.Headers.TryGetValues("Libpod-Api-Version", out IEnumerable<string>? values) ? values.First() : null;
            return podman switch
            {
                _ when RealPath.Of(socket).StartsWith("/run/user/", StringComparison.Ordinal) => EngineResponse.Rootless,
                null => EngineResponse.Engine,
                [<= '3', '.', ..] => EngineResponse.OldPodman,
                _ => EngineResponse.Podman,
            };
        }
        catch (HttpRequestException e)
        {
            return e.GetBaseException() switch
            {
                SocketException { SocketErrorCode: SocketError.AccessDenied } => EngineResponse.NotAllowed,
                SocketException => EngineResponse.Nothing,
                _ => EngineResponse.AnotherProgram,
            };
        }
        catch (ArgumentException)
        {
            // The path is too long for a socket.
            return EngineResponse.Nothing;
        }
    }
}
