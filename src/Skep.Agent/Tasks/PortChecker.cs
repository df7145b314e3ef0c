using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Api;
using Skep.Linux;

namespace Skep.Agent.Tasks;

/// <summary>Runs the HTTP or TCP health check of a framework's task, from inside the task's network, and stops an unhealthy task.</summary>
internal sealed class PortChecker(SwarmTask task, V1.PortCheck check, IController controller, TimeProvider time)
{
    private readonly Uri _url = new(check.Url);

    /// <summary>Null if the task has no such check.</summary>
    public static PortChecker? Of(SwarmTask task, IController controller, TimeProvider time) =>
        FrameworkTasks.CheckOf(task) is { } check ? new(task, check, controller, time) : null;

    /// <summary>Returns when the task has ended successfully or, if it is starting, when it is healthy.</summary>
    /// <exception cref="TaskRejectedException">The task was unhealthy, and has been stopped.</exception>
    public async Task WatchAsync(CancellationToken ct)
    {
        ContainerStatus? status = await controller.GetContainerStatusAsync(ct);
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task end = controller.WaitAsync(watching.Token);
        Task<string?> checks = RepeatAsync(status, watching.Token);
        Task first = await Task.WhenAny(end, checks);
        await watching.CancelAsync();
        await Task.WhenAll(end, checks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (task.Status.State == TaskState.Starting && end.Exception?.InnerException is TaskExitedException)
        {
            return; // it has run, so the next step reports its exit
        }
        await first;
        if (first == checks && await checks is { } failure)
        {
            await controller.ShutdownAsync(ct);
            throw new TaskRejectedException($"unhealthy task: the {_url.Scheme} check of port {_url.Port} failed: {failure}");
        }
    }

    // Returns the last failure; null once a starting task is healthy.
    private async Task<string?> RepeatAsync(ContainerStatus? status, CancellationToken ct)
    {
        bool isStarting = task.Status.State == TaskState.Starting;
        long began = time.GetTimestamp();
        await Task.Delay(TimeSpan.FromSeconds(isStarting ? check.DelaySeconds : check.IntervalSeconds), time, ct);
        for (uint failures = 0; ; await Task.Delay(TimeSpan.FromSeconds(check.IntervalSeconds), time, ct))
        {
            string? failure = await CheckAsync(status, ct);
            bool counts = failure is not null && !(isStarting && time.GetElapsedTime(began).TotalSeconds < check.GraceSeconds);
            failures = counts ? failures + 1 : 0;
            if (counts ? failures >= check.MaxFailures : isStarting && failure is null)
            {
                return failure;
            }
        }
    }

    private async Task<string?> CheckAsync(ContainerStatus? status, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(check.TimeoutSeconds), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        try
        {
            // A daemon that cannot enter the container's network uses the container's address.
            bool enters = task.Spec.Container is not null && Environment.IsPrivilegedProcess && status is not null
                && ContainerProcess.BelongsTo(status.Pid, status.ContainerId);
            IPAddress address = enters || task.Spec.Container is null ? IPAddress.Parse(_url.DnsSafeHost)
                : await ((IReachableController)controller).GetAddressAsync(ct) ?? throw new IOException("the container has no address");
            Socket Open() => new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            using Socket socket = enters ? NamespaceThread.Run(status!.Pid, Open) : Open();
            await socket.ConnectAsync(address, _url.Port, either.Token);
            return _url.Scheme == "tcp" ? null : await GetAsync(socket, either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"no response within {check.TimeoutSeconds} s";
        }
        catch (Exception e) when (e is SocketException or IOException or HttpRequestException)
        {
            return e is HttpRequestException http ? $"{http.HttpRequestError}" : e.Message;
        }
    }

    private async Task<string?> GetAsync(Socket socket, CancellationToken ct)
    {
        using var http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,

            // The handler cancels a request by closing its stream.
            ConnectCallback = (_, _) => new(new NetworkStream(socket, ownsSocket: true)),
#pragma warning disable CA5359 // as in Mesos: no certificate is valid for the loopback, and nothing secret is sent
            SslOptions =
            {
                RemoteCertificateValidationCallback = static (_, _, _, _) => true,
                CertificateChainPolicy = new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck },
            },
#pragma warning restore CA5359
        });
        using var request = new HttpRequestMessage(HttpMethod.Get, _url);
        using HttpResponseMessage response = await http.SendAsync(request, ct);
        return (int)response.StatusCode is not (>= 200 and < 400) and int code ? $"status {code}" : null;
    }
}
