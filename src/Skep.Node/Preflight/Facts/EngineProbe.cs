using System.Net.Sockets;
using Skep.Linux;

namespace Skep.Node.Preflight.Facts;

/// <summary>Pings the container engine's API.</summary>
internal static class EngineProbe
{
    private static readonly string[] Binaries = ["/usr/bin/dockerd", "/usr/local/bin/dockerd", "/usr/sbin/dockerd", "/snap/bin/dockerd"];

    public static bool IsInstalled => Binaries.Any(File.Exists);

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
            return response.IsSuccessStatusCode && response.Headers.Contains("Api-Version")
                ? EngineResponse.Engine
                : EngineResponse.AnotherProgram;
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
