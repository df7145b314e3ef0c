using System.Net.Sockets;
using Skep.Linux;

namespace Skep.Node.Preflight.Facts;

/// <summary>Asks the container engine's API whether it is there.</summary>
internal static class EngineProbe
{
    private static readonly string[] Programs = ["/usr/bin/dockerd", "/usr/local/bin/dockerd", "/usr/sbin/dockerd", "/snap/bin/dockerd"];

    public static bool IsInstalled => Programs.Any(File.Exists);

    public static async Task<EngineAnswer> AskAsync(string socket, CancellationToken ct)
    {
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (_, token) => new NetworkStream(
                    await UnixSocket.ConnectAsync(socket, token), ownsSocket: true),
            });
            using HttpResponseMessage answer = await http.GetAsync(new Uri("http://engine/_ping"), ct);
            // Every engine names its API's version there, Podman too.
            return answer.IsSuccessStatusCode && answer.Headers.Contains("Api-Version") ? EngineAnswer.Engine : EngineAnswer.AnotherProgram;
        }
        catch (HttpRequestException e)
        {
            return e.GetBaseException() switch
            {
                SocketException { SocketErrorCode: SocketError.AccessDenied } => EngineAnswer.NotAllowed,
                SocketException => EngineAnswer.Nothing,
                _ => EngineAnswer.AnotherProgram,
            };
        }
        catch (ArgumentException)
        {
            // No socket has so long a path.
            return EngineAnswer.Nothing;
        }
    }
}
