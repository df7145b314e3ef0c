using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;

namespace Skep.Cluster.Tests;

public sealed class HTTP_clients(SharedCluster fixture) : ClusterTest(fixture)
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });

    [Fact]
    public async Task Reach_a_service_by_its_route_through_every_router()
    {
        // A process task shares the loopback, so the test can respond in its place, and the machine needs no web server.
        int port = Ports.Free();
        using var backend = new TcpListener(IPAddress.Loopback, port);
        backend.Start();
        using var done = new CancellationTokenSource();
        Task responding = RespondAsync(backend, done.Token);
        await Cluster.CreateAsync("site", "exec sleep 100000", "--route", $"site.test:{port}");
        await Cluster.RunsAsync("site", 1);

        foreach (Daemon router in Cluster.Daemons)
        {
            await Wait.Until(
                $"{router.Name} routes the request",
                async () => await GetAsync(router, "site.test") == HttpStatusCode.NoContent,
                Cluster.LogsAsync);
            Assert.Equal(HttpStatusCode.NotFound, await GetAsync(router, "other.test"));
        }
        await done.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => responding);
        await Cluster.RemoveAsync("site");
    }

    [Fact]
    public async Task Log_in_to_the_REST_API_and_see_only_their_teams_services()
    {
        string password = (await Cluster.OkAsync("user", "add", "ann", "--for", "console")).Trim();
        try
        {
            await Cluster.OkAsync("user", "role", "ann", "viewer", "--label", "team=shop");
            await Cluster.CreateAsync("ours", "true", "--replicas", "0", "--label", "team=shop");
            await Cluster.CreateAsync("theirs", "true", "--replicas", "0", "--label", "team=bank");

            Assert.Equal("Unauthenticated", (string?)(await CallAsync("Control/ListServices", new { }))["code"]);
            string? token = (string?)(await CallAsync("Logins/LogIn", new { name = "ann", password }))["token"];

            JsonArray services = (await CallAsync("Control/ListServices", new { }, token))["services"]!.AsArray();
            Assert.Equal(["ours"], services.Select(static row => (string?)row!["spec"]!["annotations"]!["name"]));
        }
        finally
        {
            // While such a user exists, the other tests would have to log in on the loopback.
            await Cluster.OkAsync("user", "rm", "ann");
        }
    }

    // A router probes a task that is slow to respond, so not every connection has the test's request.
    private static async Task RespondAsync(TcpListener backend, CancellationToken ct)
    {
        while (true)
        {
            using TcpClient connection = await backend.AcceptTcpClientAsync(ct);
            using var reader = new StreamReader(connection.GetStream());
            try
            {
                string status = await reader.ReadLineAsync(ct) == "GET /page HTTP/1.1" ? "204 No Content" : "400 Bad Request";
                await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nConnection: close\r\n\r\n"), ct);
            }
            catch (IOException e)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"A router has given up a connection: {e.Message}");
            }
        }
    }

    private static async Task<HttpStatusCode> GetAsync(Daemon router, string host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{router.Flag("--router-http")}/page");
        request.Headers.Host = host;
        using HttpResponseMessage response = await Http.SendAsync(request);
        return response.StatusCode;
    }

    private async Task<JsonNode> CallAsync(string method, object body, string? token = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{Cluster.Daemons[1].Flag("--console")}/api/v1/{method}")
        {
            Content = JsonContent.Create(body),
            Headers = { Authorization = token is null ? null : new("Bearer", token) },
        };
        using HttpResponseMessage response = await Http.SendAsync(request);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }
}
