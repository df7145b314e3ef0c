using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Skep.Router.Tests.Support;

internal sealed record RawResponse(int Status, ILookup<string, string> Headers, string Body)
{
    public string? this[string header] => Headers[header].SingleOrDefault();

    /// <summary>A header of the request, as the task saw it.</summary>
    public string? Seen(string header) => this[$"Seen-{header}"];
}

/// <summary>Sends exactly the bytes of a test, which HttpClient would normalize.</summary>
internal sealed class RawClient(Stream stream) : IDisposable
{
    private readonly StreamReader _reader = new(stream, Encoding.Latin1);

    public static async Task<NetworkStream> OpenAsync(IPEndPoint address, CancellationToken ct = default)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address, ct);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public static async Task<RawClient> ConnectAsync(IPEndPoint address) => new(await OpenAsync(address));

    public Task WriteAsync(string text) => stream.WriteAsync(Encoding.Latin1.GetBytes(text)).AsTask();

    public async Task<RawResponse> GetAsync(string target = "/")
    {
        await WriteAsync($"GET {target} HTTP/1.1\r\nHost: {Site}\r\n\r\n");
        return await ReadAsync();
    }

    public async Task<List<string>> ReadHeadAsync()
    {
        List<string> lines = [];
        while (await _reader.ReadLineAsync().WaitAsync(TestTimeout) is { Length: > 0 } line)
        {
            lines.Add(line);
        }
        return lines;
    }

    public async Task<RawResponse> ReadAsync()
    {
        List<string> lines = await ReadHeadAsync();
        ILookup<string, string> headers = lines.Skip(1).Select(static line => line.Split(": ", 2))
            .ToLookup(static parts => parts[0], static parts => parts[1], StringComparer.OrdinalIgnoreCase);
        char[] body = new char[int.Parse(headers["Content-Length"].SingleOrDefault("0"), CultureInfo.InvariantCulture)];
        if (body.Length > 0)
        {
            await _reader.ReadBlockAsync(body);
        }
        return new RawResponse(int.Parse(lines[0].Split(' ')[1], CultureInfo.InvariantCulture), headers, new string(body));
    }

    /// <summary>Completes when the other side has closed or reset the connection.</summary>
    public async Task UntilClosedAsync() =>
        Assert.True(await Record.ExceptionAsync(() => _reader.ReadToEndAsync().WaitAsync(TestTimeout)) is null or IOException);

    public void Dispose() => _reader.Dispose();
}
