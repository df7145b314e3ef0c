using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Docker.DotNet;
using Skep.Api;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// A client for the engine's API. It uses the newest version that both sides support, and negotiates it again whenever the engine was
/// unavailable. It throws <see cref="EngineException"/> if the engine rejects a request, and <see cref="TaskTemporaryException"/> if it
/// does not respond.
/// </summary>
internal sealed class EngineClient : IDisposable
{
    /// <summary>The prefix of the paths of Podman's own API, which has its own versions.</summary>
    public const string Libpod = "/v4.0.0/libpod";

    /// <summary>The timeout for an ordinary request.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);

    // 49 days, the maximum for a timer; a grace period may be longer.
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    private static readonly Version Newest = new(1, 51);
    private static readonly Version Oldest = new(1, 24);

    private readonly DockerExecutorOptions _options;
    private readonly EngineTransport _transport;
    private readonly HttpClient _http;
    private readonly SemaphoreSlim _requests;
    private readonly SemaphoreSlim _opening = new(1, 1);
    private volatile Session? _session;
    private int _outages;

    public EngineClient(DockerExecutorOptions options)
    {
        _options = options;
        _transport = new EngineTransport(options.Socket);
        _http = new HttpClient(_transport.CreateHandler()) { BaseAddress = EngineTransport.Address, Timeout = Timeout.InfiniteTimeSpan };
        _requests = new SemaphoreSlim(options.MaxRequests);
    }

    /// <summary>Changes whenever the engine was not reachable, after which it may have another configuration.</summary>
    public int Outages => Volatile.Read(ref _outages);

    public void Dispose()
    {
        _session?.Client.Dispose();
        _http.Dispose();
        _requests.Dispose();
        _opening.Dispose();
    }

    /// <summary>The version of the API that is used.</summary>
    public async Task<Version> VersionAsync(CancellationToken ct) => (await ReachAsync(ct)).Version;

    public async Task<bool> IsPodmanAsync(CancellationToken ct) => (await ReachAsync(ct)).IsPodman;

    /// <inheritdoc cref="NodeTraits.HasPodman4"/>
    public async Task<bool> IsPodman4Async(CancellationToken ct) => (await ReachAsync(ct)).IsPodman4;

    /// <summary>Sends a request; the number of these requests at the same time is limited.</summary>
    public async Task<T> CallAsync<T>(
        Func<DockerClient, CancellationToken, Task<T>> request, CancellationToken ct, TimeSpan? timeout = null)
    {
        await _requests.WaitAsync(ct);
        try
        {
            return await CallUnboundedAsync(request, timeout ?? RequestTimeout, ct);
        }
        finally
        {
            _requests.Release();
        }
    }

    /// <inheritdoc cref="CallAsync{T}"/>
    public Task CallAsync(Func<DockerClient, CancellationToken, Task> request, CancellationToken ct, TimeSpan? timeout = null) =>
        CallAsync(
            async (client, token) =>
            {
                await request(client, token);
                return true;
            },
            ct,
            timeout);

    /// <summary>Sends a slow request, such as a pull, which does not count towards the limit.</summary>
    public async Task<T> CallUnboundedAsync<T>(
        Func<DockerClient, CancellationToken, Task<T>> request, TimeSpan timeout, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(timeout < MaxTimeout ? timeout : MaxTimeout, _options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            Session session = await OpenAsync(either.Token);
            return await request(session.Client, either.Token);
        }
        catch (DockerApiException e)
        {
            var reported = EngineException.From(e);
            throw reported.IsTransient ? new TaskTemporaryException(reported.Message, e) : reported;
        }
        catch (Exception e) when (IsTransport(e))
        {
            throw Unreachable(e);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new TaskTemporaryException($"the engine at {_options.Socket} did not respond within {timeout.TotalSeconds} s", e);
        }
    }

    /// <summary>Checks that the engine responds, with any status. It does not wait for other requests.</summary>
    public Task PingAsync(TimeSpan timeout, CancellationToken ct) => CallUnboundedAsync(
        async (_, token) =>
        {
            using HttpResponseMessage response = await _http.GetAsync(await UriAsync("/_ping", token), token);
            return true;
        },
        timeout,
        ct);

    /// <summary>Opens a stream of unlimited length from the engine.</summary>
    /// <param name="path">The path and query after the version.</param>
    /// <param name="ct">Cancels the request. To end the stream, dispose the response.</param>
    public async Task<HttpResponseMessage> StreamAsync(string path, CancellationToken ct)
    {
        try
        {
            HttpResponseMessage response = await _http.GetAsync(await UriAsync(path, ct), HttpCompletionOption.ResponseHeadersRead, ct);
            try
            {
                await CheckAsync(response, ct);
                return response;
            }
            catch
            {
                response.Dispose();
                throw;
            }
        }
        catch (Exception e) when (IsTransport(e))
        {
            throw Unreachable(e);
        }
    }

    // A login comes from a user, and must stay the value of one header.
    private static string CheckedLogin(string registryAuth) =>
        registryAuth.All(static c => char.IsAsciiLetterOrDigit(c) || c is '+' or '/' or '-' or '_' or '=')
            ? registryAuth
            : throw new TaskRejectedException("the registry login is invalid: expected base64, as docker login sends it");

    /// <summary>Has the engine ask an image's registry for the digest of its tag. The caller bounds the time.</summary>
    public Task<string?> FindDigestAsync(string image, string registryAuth, CancellationToken ct) => CallUnboundedAsync(
        async (_, token) =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, await UriAsync($"/distribution/{image}/json", token));
            request.Headers.Add("X-Registry-Auth", CheckedLogin(registryAuth));
            using HttpResponseMessage response = await _http.SendAsync(request, token);
            await CheckAsync(response, token);
            return (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync(token))?["Descriptor"]?["digest"];
        },
        RequestTimeout,
        ct);

    /// <summary>Sends a HEAD request.</summary>
    /// <returns>The value of one header; null if the engine finds nothing at the path.</returns>
    public Task<string?> HeadAsync(string path, string header, CancellationToken ct) => CallAsync(
        async (_, token) =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Head, await UriAsync(path, token));
            using HttpResponseMessage response = await _http.SendAsync(request, token);
            if (response.StatusCode == HttpStatusCode.NotFound)
            {
                return null;
            }

            await CheckAsync(response, token);
            return response.Headers.TryGetValues(header, out IEnumerable<string>? values) ? values.First() : null;
        },
        ct);

    /// <summary>Sends a stream of unlimited length to the engine.</summary>
    public async Task PutAsync(string path, Stream body, CancellationToken ct)
    {
        try
        {
            using var content = new StreamContent(body);
            content.Headers.ContentType = new System.Net.Http.Headers.MediaTypeHeaderValue("application/x-tar");
            using HttpResponseMessage response = await _http.PutAsync(await UriAsync(path, ct), content, ct);
            await CheckAsync(response, ct);
        }
        catch (Exception e) when (IsTransport(e))
        {
            throw Unreachable(e);
        }
    }

    /// <summary>Sends an archive that is written on demand, and returns the response's text.</summary>
    public Task<string> UploadAsync(string path, Func<Stream, CancellationToken, Task> write, TimeSpan timeout, CancellationToken ct) =>
        CallUnboundedAsync(
            async (_, token) =>
            {
                using HttpResponseMessage response = await EngineUpload.PostAsync(
                    _options.Socket, await UriAsync(path, token), write, token);
                await CheckAsync(response, token);
                return await response.Content.ReadAsStringAsync(token);
            },
            timeout,
            ct);

    /// <summary>Sends a slow request without a body. It exists because the client library omits numbers that are 0 from queries.</summary>
    /// <param name="path">The path and query after the version.</param>
    public Task PostAsync(string path, TimeSpan timeout, CancellationToken ct) => CallUnboundedAsync(
        async (_, token) =>
        {
            using HttpResponseMessage response = await _http.PostAsync(await UriAsync(path, token), null, token);
            await CheckAsync(response, token);
            return true;
        },
        timeout,
        ct);

    /// <summary>Sends a request that the client library does not know, and reads its JSON response, if any.</summary>
    /// <param name="method">GET, POST or DELETE.</param>
    /// <param name="path">Path and query below the version.</param>
    /// <param name="body">What is sent; null for nothing.</param>
    public Task<JsonObject> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken ct) => CallAsync(
        async (_, token) =>
        {
            using var request = new HttpRequestMessage(method, await UriAsync(path, token));
            request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            using HttpResponseMessage response = await _http.SendAsync(request, token);
            await CheckAsync(response, token);
            string text = await response.Content.ReadAsStringAsync(token);
            return text.Length == 0 ? [] : JsonNode.Parse(text)!.AsObject();
        },
        ct);

    /// <summary>Sends a request after which its connection is a plain stream in both directions.</summary>
    public async Task<HijackedStream> TakeOverAsync(string path, JsonObject? body, CancellationToken ct)
    {
        try
        {
            return await HijackedStream.OpenAsync(
                _options.Socket, await UriAsync(path, ct), Encoding.UTF8.GetBytes(body?.ToJsonString() ?? ""), ct);
        }
        catch (Exception e) when (IsTransport(e))
        {
            throw Unreachable(e);
        }
    }

    private async Task<Uri> UriAsync(string path, CancellationToken ct) =>
        new(path.StartsWith(Libpod, StringComparison.Ordinal) ? path : $"/v{(await OpenAsync(ct)).Version}{path}", UriKind.Relative);

    private async Task<Session> ReachAsync(CancellationToken ct)
    {
        try
        {
            return await OpenAsync(ct);
        }
        catch (Exception e) when (IsTransport(e))
        {
            throw Unreachable(e);
        }
    }

    private static async Task CheckAsync(HttpResponseMessage response, CancellationToken ct)
    {
        // "Not modified" means that the container already is in the requested state.
        if (!response.IsSuccessStatusCode && response.StatusCode != HttpStatusCode.NotModified)
        {
            var reported = new EngineException(
                response.StatusCode, EngineException.Words(await response.Content.ReadAsStringAsync(ct), response.StatusCode));
            throw reported.IsTransient ? new TaskTemporaryException(reported.Message, reported) : reported;
        }
    }

    // A response that is not JSON does not come from an engine; it is treated like no response.
    private static bool IsTransport(Exception e) => e is HttpRequestException or SocketException or IOException or JsonException;

    private TaskTemporaryException Unreachable(Exception e)
    {
        // Another engine may respond next time.
        _session = null;
        Interlocked.Increment(ref _outages);
        return new TaskTemporaryException(TaskErrors.EngineUnresponsive(_options.Socket, Reason(e.GetBaseException())), e);
    }

    private static string Reason(Exception e) => e switch
    {
        SocketException { SocketErrorCode: SocketError.AddressNotAvailable } => "the socket does not exist",
        SocketException { SocketErrorCode: SocketError.ConnectionRefused } => "connection refused",
        JsonException => $"the response is not valid for the Docker Engine API: {e.Message}",
        _ => e.Message,
    };

    private async Task<Session> OpenAsync(CancellationToken ct)
    {
        if (_session is { } open)
        {
            return open;
        }

        await _opening.WaitAsync(ct);
        try
        {
            if (_session is { } meanwhile)
            {
                return meanwhile;
            }

            using DockerClient probe = Build(null);
            global::Docker.DotNet.Models.VersionResponse reported = await probe.System.GetVersionAsync(ct);
            Version theirs = Version.TryParse(reported.APIVersion, out Version? v) ? v : Oldest;
            Version min = Version.TryParse(reported.MinAPIVersion, out Version? m) ? m : Oldest;
            if (min > Newest || theirs < Oldest)
            {
                throw new TaskTemporaryException(
                    $"the engine at {_options.Socket} supports API versions {min} to {theirs}, but this node needs {Oldest} to {Newest}");
            }

            Version version = theirs < Newest ? theirs : Newest;
            bool isPodman = reported.Components?.Any(static component => component.Name == "Podman Engine") == true;
            return _session = new Session(Build(version), version, isPodman, isPodman && NodeTraits.IsVersion4(reported.Version));
        }
        finally
        {
            _opening.Release();
        }
    }

    private DockerClient Build(Version? version)
    {
        DockerClientBuilder builder = new DockerClientBuilder().WithEndpoint(new Uri("unix://" + Path.GetFullPath(_options.Socket)))
            .WithTimeout(Timeout.InfiniteTimeSpan);
        return (version is null ? builder : builder.WithApiVersion(version))
            .WithTransportOptions(_transport, new EngineTransport.None()).Build();
    }

    private sealed record Session(DockerClient Client, Version Version, bool IsPodman, bool IsPodman4);
}
