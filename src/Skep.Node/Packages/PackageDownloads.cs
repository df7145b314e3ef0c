using Microsoft.AspNetCore.Http;

namespace Skep.Node.Packages;

/// <summary>
/// Packages over HTTPS, at <c>/skep/package/DIGEST</c> on the managers' remote port: for machines that have no Skep yet, and so no
/// certificate. Nothing in a package is secret. The client knows the digest and verifies it.
/// </summary>
internal sealed class PackageDownloads(PackageStore store, TimeProvider time)
{
    private const string Prefix = "/skep/package/";
    private const int MaxAtATime = 16;

    // A slow client must not block others indefinitely.
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(30);

    private int _running;

    /// <summary>Serves a download, and passes other requests to the next middleware.</summary>
    public Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        http.Request.Path.Value is { } path && path.StartsWith(Prefix, StringComparison.Ordinal)
            ? ServeAsync(http, path[Prefix.Length..])
            : next(http);

    private async Task ServeAsync(HttpContext http, string digest)
    {
        bool onlyHead = HttpMethods.IsHead(http.Request.Method);
        if (!onlyHead && !HttpMethods.IsGet(http.Request.Method))
        {
            http.Response.Headers.Allow = "GET, HEAD";
            await RefuseAsync(http, StatusCodes.Status405MethodNotAllowed, "method not allowed: use GET or HEAD");
            return;
        }

        if (Interlocked.Increment(ref _running) > MaxAtATime)
        {
            Interlocked.Decrement(ref _running);
            http.Response.Headers.RetryAfter = "5";
            await RefuseAsync(
                http,
                StatusCodes.Status503ServiceUnavailable,
                $"{MaxAtATime} machines are already downloading from this manager; retry in a few seconds, or use another manager");
            return;
        }

        using var ending = new CancellationTokenSource(Longest, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ending.Token, http.RequestAborted);
        try
        {
            if (await store.FindAsync(digest, either.Token) is not { } package)
            {
                await RefuseAsync(
                    http,
                    StatusCodes.Status404NotFound,
                    "this manager has no package with this SHA-256; swarmctl node add --cloud-init shows the checksum of its own package");
                return;
            }

            await using FileStream file = File.OpenRead(package.Path);
            http.Response.ContentType = "application/octet-stream";
            http.Response.ContentLength = file.Length;
            if (!onlyHead)
            {
                await file.CopyToAsync(http.Response.Body, either.Token);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            http.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private static Task RefuseAsync(HttpContext http, int code, string why)
    {
        byte[] text = System.Text.Encoding.UTF8.GetBytes(why + "\n");
        http.Response.StatusCode = code;
        http.Response.ContentType = "text/plain; charset=utf-8";
        http.Response.ContentLength = text.Length;
        return HttpMethods.IsHead(http.Request.Method) ? Task.CompletedTask : http.Response.Body.WriteAsync(text).AsTask();
    }
}
