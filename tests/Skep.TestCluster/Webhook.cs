using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;

namespace Skep.TestCluster;

/// <summary>A receiver of alerts on the loopback. It accepts only messages with a valid signature.</summary>
internal sealed class Webhook : IAsyncDisposable
{
    private readonly HttpListener _listener = new() { Prefixes = { $"http://127.0.0.1:{Ports.Free()}/" } };
    private readonly ConcurrentQueue<JsonNode> _messages = [];
    private Task _serving = Task.CompletedTask;

    public IReadOnlyCollection<JsonNode> Messages => _messages;

    public static async Task<Webhook> AddToAsync(SkepCluster c)
    {
        var hook = new Webhook();
        hook._listener.Start();
        string secret = await c.OkAsync("alert", "add", "hook", hook._listener.Prefixes.Single());
        hook._serving = hook.ServeAsync(Convert.FromBase64String(secret.Trim()["whsec_".Length..]));
        return hook;
    }

    public async Task<JsonNode> GetsAsync(string kind, string status)
    {
        JsonNode? Find() => _messages.FirstOrDefault(m => (string?)m["kind"] == kind && (string?)m["status"] == status);
        await Wait.Until($"the webhook gets a {status} alert about the {kind}", () => Find() is not null);
        return Find()!;
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeAsync(byte[] key)
    {
        while (true)
        {
            HttpListenerContext http = await _listener.GetContextAsync();
            using var reader = new StreamReader(http.Request.InputStream);
            string body = await reader.ReadToEndAsync();
            string signed = $"{http.Request.Headers["webhook-id"]}.{http.Request.Headers["webhook-timestamp"]}.{body}";
            string expected = Convert.ToBase64String(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(signed)));
            if (http.Request.Headers["webhook-signature"] == $"v1,{expected}")
            {
                _messages.Enqueue(JsonNode.Parse(body)!);
            }
            http.Response.Close();
        }
    }
}
