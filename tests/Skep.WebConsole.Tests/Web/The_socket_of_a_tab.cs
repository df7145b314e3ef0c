using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Skep.WebConsole.Sockets;
using Skep.WebConsole.Web;

namespace Skep.WebConsole.Tests.Web;

public sealed class The_socket_of_a_tab : TestConsole
{
    private const string Shell = """{"id": 1, "call": "TaskConnections/Exec", "request": {"request": {"task_id": "t"}}}""";

    private readonly ClientWebSocket _socket = new() { Options = { Proxy = null } };
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(2));

    [Fact]
    public async Task Sends_a_watched_response_again_when_it_changes()
    {
        await OpenAsync("""{"id": 7, "watch": "People/List"}""");
        Assert.Equal(1, (int?)(await NextAsync("message"))["total"]);

        await UserAsync("bob");

        Assert.Equal(2, (int?)(await NextAsync("message"))["total"]);
    }

    [Fact]
    public async Task Carries_a_shell_both_ways_and_closes_it_with_the_tab()
    {
        await OpenAsync(Shell, """{"id": 1, "send": {"input": "aGk="}}""");
        await NextAsync("message");

        Assert.Equal("aGk=", (string?)(await NextAsync("message"))["output"]);
        _socket.Abort();
        await Tasks.ShellClosed.Task.WaitAsync(_timeout.Token);
    }

    [Fact]
    public async Task Ends_a_shell_when_the_permission_is_taken_away()
    {
        await OpenAsync(Shell);
        await NextAsync("message");

        await GrantAsync("ann", "administrator");

        Assert.Contains("needs the shell permission", (string?)(await NextAsync("error"))["message"]);
        await Tasks.ShellClosed.Task.WaitAsync(_timeout.Token);
    }

    [Fact]
    public async Task Ends_with_its_session()
    {
        await OpenAsync();

        await Users.Remove(new() { Name = "ann" }, CallOf.ControlSocket);

        Assert.Equal("Unauthenticated", (string?)(await NextAsync("error"))["code"]);
    }

    [Fact]
    public async Task Holds_back_a_stream_that_is_not_acknowledged_and_serves_other_calls()
    {
        await OpenAsync("""{"id": 1, "call": "TaskConnections/Copy"}""");
        for (int i = 0; i < SocketCall.Window; i++)
        {
            await NextAsync("message");
        }

        await SendAsync("""{"id": 2, "watch": "People/List"}""");
        Assert.NotNull((await NextAsync("message"))["people"]);
        await SendAsync("""{"id": 1, "ack": 1}""");
        Assert.NotNull((await NextAsync("message"))["output"]);
    }

    [Theory]
    [InlineData("""{"id": 1, "watch": "Users/Remove"}""", "cannot be watched")]
    [InlineData("""{"id": 1, "watch": "Logins/LogIn"}""", "cannot be watched")]
    [InlineData("""{"id": 1, "watch": "Logins/MakeLink"}""", "not available to users")]
    [InlineData("""{"id": 1, "call": "Watch/Watch"}""", "not available to users")]
    [InlineData("""{"id": 1, "call": "People/List"}""", "is a unary method")]
    [InlineData("""{"id": 1, "wach": "People/List"}""", "wach")]
    [InlineData("null", "expected a frame")]
    public async Task Refuses(string frame, string words)
    {
        await OpenAsync(frame);

        Assert.Contains(words, (string?)(await NextAsync("error"))["message"]);
    }

    [Fact]
    public async Task Counts_only_open_calls_against_its_limit()
    {
        static string Watch(int id) => $$"""{"id": {{id}}, "watch": "People/List"}""";
        await OpenAsync([.. Enumerable.Range(1, 300).SelectMany(static id => new[] { Watch(id), $$"""{"id": {{id}}, "cancel": true}""" })]);
        for (int i = 0; i < 300; i++)
        {
            await NextAsync("end");
        }

        await SendAsync([.. Enumerable.Range(1000, ApiSocket.MaxCalls + 1).Select(Watch)]);

        Assert.Contains($"at most {ApiSocket.MaxCalls} open calls", (string?)(await NextAsync("error"))["message"]);
    }

    [Fact]
    [Slow]
    public async Task Outlives_ten_thousand_half_open_connections_which_keep_nobody_out()
    {
        await OpenAsync();

        // The client responds to the server's pings only while it reads.
        Task<JsonNode> message = NextAsync("message");
        var open = new Queue<TcpClient>();
        for (int i = 0; i < 10_000; i++)
        {
            var client = new TcpClient(AddressFamily.InterNetwork);
            await client.ConnectAsync(Address);
            await client.Client.SendAsync("GET / HT"u8.ToArray());
            open.Enqueue(client);
            if (open.Count > AnonymousConnections.Max * 3 / 2)
            {
                // Reset, and not answered after a timeout.
                using TcpClient oldest = open.Dequeue();
                await Assert.ThrowsAnyAsync<IOException>(() => oldest.GetStream().ReadExactlyAsync(new byte[1], _timeout.Token).AsTask());
            }
        }

        (await LogInAsync("ann", Password)).IsOk();
        await SendAsync("""{"id": 1, "watch": "People/List"}""");
        Assert.NotNull((await message)["people"]);
        open.ToList().ForEach(static client => client.Dispose());
    }

    private async Task OpenAsync(params string[] frames)
    {
        string token = await UserAsync("ann");
        await _socket.ConnectAsync(new Uri($"ws://{Address}/api/v1/socket"), _timeout.Token);
        await SendAsync($$"""{"token": "{{token}}"}""");
        Assert.Equal(OtherConsole, (string?)(await NextAsync("hello"))["other_consoles"]?[0]);
        await SendAsync(frames);
    }

    private async Task SendAsync(params string[] frames)
    {
        foreach (string frame in frames)
        {
            await _socket.SendAsync(Encoding.UTF8.GetBytes(frame), WebSocketMessageType.Text, true, _timeout.Token);
        }
    }

    // That member of the next frame which has it.
    private async Task<JsonNode> NextAsync(string member)
    {
        while (true)
        {
            await using Stream frame = WebSocketStream.CreateReadableMessageStream(_socket);
            if ((await JsonNode.ParseAsync(frame, cancellationToken: _timeout.Token))![member] is { } found)
            {
                return found;
            }
        }
    }
}
