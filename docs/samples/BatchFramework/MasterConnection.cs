using System.Net;
using System.Text;
using Skep.Mesos;
using Skep.Mesos.Scheduler;

namespace BatchFramework;

/// <summary>A framework's subscription, in protobuf. It follows redirects, and resubscribes after a failover.</summary>
/// <param name="managers">The URLs of the managers.</param>
/// <param name="login">USER:PASSWORD, or null.</param>
/// <param name="framework">The framework; it gets its id with the first subscription.</param>
internal sealed class MasterConnection(string[] managers, string? login, FrameworkInfo framework) : IDisposable
{
    private static readonly MesosCodec Codec = MesosCodec.Protobuf;
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = Silence };
    private CancellationTokenSource _subscription = new();
    private Uri? _leader;
    private string? _streamId;

    /// <summary>The events of one subscription after another. A refused subscription is an ERROR event.</summary>
    public async IAsyncEnumerable<Event> EventsAsync()
    {
        for (int attempt = 0; ; attempt++)
        {
            _subscription.Dispose();
            (_subscription, _streamId) = (new(), null);
            string manager = managers[attempt % managers.Length];
            await using IAsyncEnumerator<Event> events = SubscribeAsync(manager).GetAsyncEnumerator();
            while (await TryAsync(async () => await events.MoveNextAsync()))
            {
                yield return events.Current;
            }
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Makes a call. On failure it resubscribes, and the framework must reconcile its tasks.</summary>
    public async Task<bool> CallAsync(Call call)
    {
        bool isDone = await TryAsync(async () =>
        {
            using HttpResponseMessage answer = await PostAsync(call);
            return answer.IsSuccessStatusCode;
        });
        if (!isDone)
        {
            await _subscription.CancelAsync();
        }
        return isDone;
    }

    public void Dispose()
    {
        _subscription.Dispose();
        _http.Dispose();
    }

    private static Event Error(string message) => new() { Type = Event.Types.Type.Error, Error = new() { Message = message } };

    private async Task<bool> TryAsync(Func<Task<bool>> step)
    {
        try
        {
            return await step();
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            Console.Error.WriteLine($"looking for a leader with --offers at {_leader?.Authority}: {e.GetBaseException().Message}");
            return false;
        }
    }

    private async IAsyncEnumerable<Event> SubscribeAsync(string manager)
    {
        string url = $"{(manager.Contains("://", StringComparison.Ordinal) ? "" : "http://")}{manager.TrimEnd('/')}/api/v1/scheduler";
        if (!Uri.TryCreate(url, UriKind.Absolute, out _leader) || _leader.Scheme is not ("http" or "https"))
        {
            yield return Error($"'{manager}' is not an address: expected HOST:PORT, or https://HOST:PORT");
            yield break;
        }
        var subscribe = new Call { Type = Call.Types.Type.Subscribe, Subscribe = new() { FrameworkInfo = framework } };
        using HttpResponseMessage first = await PostAsync(subscribe);
        _leader = first.Headers.Location is { } other ? new(_leader, other) : _leader;
        using HttpResponseMessage answer = first.Headers.Location is null ? first : await PostAsync(subscribe);
        if (!answer.IsSuccessStatusCode)
        {
            string why = (await answer.Content.ReadAsStringAsync()).Trim();
            yield return answer.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TemporaryRedirect
                ? throw new IOException(why)
                : Error(why);
            yield break;
        }
        _streamId = answer.Headers.GetValues("Mesos-Stream-Id").Single();
        await foreach (byte[] record in RecordIO.ReadAsync(await answer.Content.ReadAsStreamAsync(), _subscription.Token))
        {
            _subscription.CancelAfter(Silence);
            Event next = Codec.Read<Event>(record);
            framework.Id = next.Subscribed?.FrameworkId ?? framework.Id;
            yield return next;
        }
    }

    private async Task<HttpResponseMessage> PostAsync(Call call)
    {
        call.FrameworkId = framework.Id;
        using var request = new HttpRequestMessage(HttpMethod.Post, _leader) { Content = new ByteArrayContent(Codec.Write(call)) };
        request.Content.Headers.ContentType = new(Codec.MediaType);
        request.Headers.Accept.Add(new(Codec.MediaType));
        request.Headers.Authorization = login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        if (_streamId is not null)
        {
            request.Headers.Add("Mesos-Stream-Id", _streamId);
        }
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, _subscription.Token);
    }
}
