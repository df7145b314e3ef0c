using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Skep.Acceptance.Upgrades;

/// <summary>
/// Listens at the address of the alert receiver that eng/keep-release.sh stores. The address is fixed, so only one test class can use
/// it, as its fixture. Binding it again for each test can fail: a child process of another test holds the closed socket until its exec.
/// </summary>
public sealed class StoredWebhook : IAsyncDisposable
{
    private readonly HttpListener _listener = new() { Prefixes = { "http://127.0.46.1:14280/" } };
    private readonly ConcurrentQueue<(string Content, string? Signature)> _messages = [];
    private readonly Task _serving;

    public StoredWebhook()
    {
        _listener.Start();
        _serving = ServeAsync();
    }

    public void ForgetMessages() => _messages.Clear();

    public Task GetsSignedMessageAsync(string secret)
    {
        byte[] key = Convert.FromBase64String(secret["whsec_".Length..]);
        string Sign(string content) =>
            "v1," + Convert.ToBase64String(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(content)));
        return Wait.Until(
            "the webhook gets a message that is signed with the stored secret",
            () => _messages.Any(message => message.Signature == Sign(message.Content)));
    }

    public async ValueTask DisposeAsync()
    {
        // Closing makes the pending accept fail.
        _listener.Close();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            HttpListenerContext http = await _listener.GetContextAsync();
            using var reader = new StreamReader(http.Request.InputStream);
            string body = await reader.ReadToEndAsync();
            string content = $"{http.Request.Headers["webhook-id"]}.{http.Request.Headers["webhook-timestamp"]}.{body}";
            _messages.Enqueue((content, http.Request.Headers["webhook-signature"]));
            http.Response.Close();
        }
    }
}
