using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Skep.Mesos;
using Skep.Offers.Core;

namespace Skep.Offers.Http;

/// <summary>Reads the bodies of calls, and writes responses and streams of events.</summary>
internal static class Bodies
{
    public const int LargestRequestBytes = 4 * 1024 * 1024;

    /// <summary>A subscriber that reads no event for this long is disconnected.</summary>
    public static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(30);

    private static readonly MesosCodec[] Codecs = [MesosCodec.Json, MesosCodec.Protobuf];

    /// <exception cref="CallRefusedException">The method, the type or the body is wrong.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext http)
        where T : IMessage<T>, new()
    {
        RequirePost(http);
        string type = http.Request.ContentType?.Split(';')[0].Trim() ?? throw new CallRefusedException(400, "Content-Type is missing");
        MesosCodec codec = Array.Find(Codecs, c => c.MediaType.Equals(type, StringComparison.OrdinalIgnoreCase))
            ?? throw new CallRefusedException(415, "expected the Content-Type application/json or application/x-protobuf");
        try
        {
            return codec.Read<T>(await ReadBytesAsync(http));
        }
        catch (FormatException e)
        {
            throw new CallRefusedException(400, $"the body is not a valid call: {e.Message}");
        }
    }

    public static void RequirePost(HttpContext http)
    {
        if (!HttpMethods.IsPost(http.Request.Method))
        {
            http.Response.Headers.Allow = HttpMethods.Post;
            throw new CallRefusedException(405, "expected POST");
        }
    }

    /// <exception cref="CallRefusedException">The body is too large, or is truncated.</exception>
    public static async Task<byte[]> ReadBytesAsync(HttpContext http)
    {
        try
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body, http.RequestAborted);
            return body.ToArray();
        }
        catch (BadHttpRequestException e)
        {
            throw new CallRefusedException(e.StatusCode, e.StatusCode == 413 ? $"the limit is {LargestRequestBytes} bytes" : e.Message);
        }
    }

    /// <summary>The form of the response. JSON wins where the request allows both.</summary>
    /// <exception cref="CallRefusedException">The request allows neither.</exception>
    public static MesosCodec Accepted(HttpContext http) =>
        !MediaTypeHeaderValue.TryParseList(http.Request.Headers.Accept, out IList<MediaTypeHeaderValue>? allowed) ? MesosCodec.Json
        : Array.Find(Codecs, codec => allowed.Any(a => a.Quality != 0 && Allows(a, codec)))
            ?? throw new CallRefusedException(406, "expected Accept to allow application/json or application/x-protobuf");

    public static Task WriteAsync(HttpContext http, MesosCodec codec, IMessage message) => WriteAsync(http, codec, codec.Write(message));

    public static Task WriteAsync(HttpContext http, MesosCodec codec, ReadOnlyMemory<byte> body)
    {
        (http.Response.ContentType, http.Response.ContentLength) = (codec.MediaType, body.Length);
        return http.Response.Body.WriteAsync(body, http.RequestAborted).AsTask();
    }

    /// <summary>Writes the events of a stream, each in one chunk, until the stream or the connection ends.</summary>
    /// <param name="codec">The form of the events.</param>
    /// <param name="first">An event before those, if any.</param>
    /// <param name="heartbeat">Makes a heartbeat. It throws a <see cref="CallRefusedException"/> to end the stream.</param>
    public static async Task StreamAsync(
        HttpContext http, MesosCodec codec, EventStream stream, IMessage? first, Func<Task<IMessage>> heartbeat, TimeProvider time)
    {
        http.Response.ContentType = codec.MediaType;
        using var beats = new PeriodicTimer(Messages.HeartbeatInterval, time);
        await using ITimer stall = time.CreateTimer(_ => http.Abort(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Task<bool>? beat = null, more = null;
        for (IMessage? next = first; ; next = null)
        {
            for (next ??= stream.Take(); next is not null; next = stream.Take())
            {
                stall.Change(WriteTimeout, Timeout.InfiniteTimeSpan);
                await http.Response.Body.WriteAsync(RecordIO.Frame(codec.Write(next)), http.RequestAborted);
            }
            stall.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            beat ??= beats.WaitForNextTickAsync().AsTask();
            more ??= stream.WaitAsync(http.RequestAborted);
            if (await Task.WhenAny(beat, more) == beat)
            {
                stream.Send(await heartbeat());
                beat = null;
            }
            else if (await more)
            {
                more = null;
            }
            else
            {
                return;
            }
        }
    }

    private static bool Allows(MediaTypeHeaderValue allowed, MesosCodec codec) =>
        allowed.MediaType.Value?.ToLowerInvariant() is var type && (type is "*/*" or "application/*" || type == codec.MediaType);
}
