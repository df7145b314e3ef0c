using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Displays;
using Skep.Display;

namespace Skep.Agent.Tests.Displays;

/// <summary>How a task's display treats X clients with and without a viewer.</summary>
public sealed class X_clients_that_connect : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-display-").FullName;
    private readonly FakeTimeProvider _time = new();
    private TaskDisplay _display;

    public X_clients_that_connect() => _display = Open(waits: true);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string DisplayDirectory => Path.Combine(_directory, "displays", "task");

    public void Dispose()
    {
        _display.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Wait_until_somebody_looks()
    {
        using Socket program = await ConnectAsync(Cookie());
        using DisplayClient client = await _display.NextAsync(isFar: false, Ct);

        // The viewer gets the byte order, and not the cookie.
        Assert.Equal(new ClientHello(true, "", default).ToBytes(), client.Hello);
        await client.Stream.WriteAsync("answer"u8.ToArray(), Ct);
        byte[] answer = new byte[6];
        Assert.Equal(6, await program.ReceiveAsync(answer, Ct));
        Assert.Equal("answer"u8, answer);
    }

    [Fact]
    public async Task Are_understood_however_slowly_they_begin()
    {
        using var program = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await program.ConnectAsync(Address(), Ct);
        foreach (byte part in Hello(Cookie()))
        {
            await program.SendAsync(new[] { part }, Ct);
        }

        using DisplayClient client = await _display.NextAsync(isFar: false, Ct);
        Assert.Equal(ClientHello.HeaderBytes, client.Hello.Length);
    }

    [Fact]
    public async Task Are_refused_with_a_reason_if_they_show_another_cookie()
    {
        using Socket program = await ConnectAsync(new byte[16]);

        Assert.Contains("wrong cookie", ServerHello.Parse(await ReadAllAsync(program), isBigEndian: true).Refusal);
    }

    [Fact]
    public async Task Are_disconnected_if_they_do_not_speak_X11()
    {
        using var program = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await program.ConnectAsync(Address(), Ct);
        await program.SendAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray(), Ct);

        Assert.Empty(await ReadAllAsync(program));
    }

    [Fact]
    public async Task Are_all_served_when_200_connect_concurrently()
    {
        Socket[] programs = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => ConnectAsync(Cookie())));

        for (int i = 0; i < programs.Length; i++)
        {
            (await _display.NextAsync(isFar: false, Ct)).Dispose();
        }

        Array.ForEach(programs, static p => p.Dispose());
    }

    [Fact]
    public async Task Find_the_same_display_after_the_node_has_started_again()
    {
        (IReadOnlyList<string> variables, byte[] cookie) = (_display.Environment, Cookie());
        _display.Dispose();
        _display = Open(waits: true);

        Assert.Equal(variables, _display.Environment);
        using Socket program = await ConnectAsync(cookie);
        using DisplayClient client = await _display.NextAsync(isFar: false, Ct);
    }

    [Fact]
    public async Task End_after_a_minute_if_they_were_started_for_a_user_who_has_gone()
    {
        _display.Dispose();
        _display = Open(waits: false);
        using Socket program = await ConnectAsync(Cookie());
        Task<byte[]> end = ReadAllAsync(program);

        // The minute begins when the display has read what the program says.
        while (!end.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(61));
            await Task.Yield();
        }

        Assert.Empty(await end);
    }

    [Fact]
    public async Task Lose_their_connection_when_the_task_ends()
    {
        using Socket program = await ConnectAsync(Cookie());
        Task<DisplayClient> first = _display.NextAsync(isFar: false, Ct);
        (await first).Dispose();
        Task<DisplayClient> next = _display.NextAsync(isFar: false, Ct);

        _display.Dispose();

        await Assert.ThrowsAsync<DisplayException>(() => next);
        Assert.Empty(await ReadAllAsync(program));
    }

    private TaskDisplay Open(bool waits) => WindowDisplay.Open(DisplayDirectory, waits, _time, NullLogger.Instance);

    private byte[] Cookie() => AuthorityFile.CookieFor(File.ReadAllBytes(Path.Combine(DisplayDirectory, "cookie")), "any", 0)!;

    private UnixDomainSocketEndPoint Address() => new(Directory.EnumerateFiles(DisplayDirectory, "X*").Single());

    private static byte[] Hello(byte[] cookie) => new ClientHello(true, ClientHello.CookieName, cookie).ToBytes();

    private async Task<Socket> ConnectAsync(byte[] cookie)
    {
        var program = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await program.ConnectAsync(Address(), Ct);
        await program.SendAsync(Hello(cookie), Ct);
        return program;
    }

    private static async Task<byte[]> ReadAllAsync(Socket program)
    {
        using var all = new MemoryStream();
        byte[] piece = new byte[1000];
        try
        {
            int read;
            while ((read = await program.ReceiveAsync(piece, Ct)) > 0)
            {
                all.Write(piece, 0, read);
            }
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // The display closed the connection without reading the rest.
        }

        return all.ToArray();
    }
}
