using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Node.Packages;
using Skep.V1;

namespace Skep.Node.Upgrades;

/// <summary>
/// Replaces this node's binaries with those of a package when the node's label requests it. The daemon then re-executes itself. If the new
/// binaries do not become ready, <see cref="UpgradeWatch"/> rolls back. <see cref="UpgradeHistory"/> decides which requests apply.
/// </summary>
internal sealed partial class NodeUpgrade : IAsyncDisposable
{
    private static readonly TimeSpan FetchWithin = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FetchPause = TimeSpan.FromSeconds(1);

    private const string RetryAdvice = "to install that package, run swarmctl cluster upgrade again";

    private readonly string _stateDirectory;
    private readonly string? _whyNot;
    private readonly UpgradeDirectory _directory;
    private readonly NodeBinaries _binaries;
    private readonly PackageStore _packages;
    private readonly Func<GrpcChannel> _connect;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<string, string> _labels = new();
    private readonly TaskCompletionSource _restart = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string?> _firstRequest = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _changed = new(0, 1);
    private readonly CancellationTokenSource _stopping = new();
    private volatile string? _request;
    private Task _running = Task.CompletedTask;

    /// <param name="packages">Stores the package, so that a manager can serve it to other nodes.</param>
    /// <param name="connect">Connects to a manager.</param>
    public NodeUpgrade(
        NodeOptions options,
        NodeBinaries binaries,
        PackageStore packages,
        Func<GrpcChannel> connect,
        TimeProvider time,
        ILogger<NodeUpgrade> logger)
    {
        _stateDirectory = options.StateDirectory;
        (_directory, _binaries) = (new UpgradeDirectory(_stateDirectory), binaries);
        (_packages, _connect, _time, _logger) = (packages, connect, time, logger);
        _whyNot = _binaries.WhyNot(options);
        UpdateLabels();
    }

    /// <summary>The labels about the package in the node's description.</summary>
    public IReadOnlyDictionary<string, string> Labels => _labels;

    /// <summary>Completes when the daemon must restart with new binaries.</summary>
    public Task Restart => _restart.Task;

    /// <summary>Called when <see cref="Labels"/> have changed.</summary>
    public Action LabelsChanged { get; set; } = static () => { };

    /// <summary>Starts processing requests.</summary>
    /// <param name="serving">Completes when a manager has accepted this node.</param>
    public void Start(Task serving) => _running = Task.Run(() => RunAsync(serving, _stopping.Token));

    /// <summary>Sets the requested package; null to keep the current binaries.</summary>
    public void Want(string? request)
    {
        _request = request;
        _firstRequest.TrySetResult(request);
        try
        {
            _changed.Release();
        }
        catch (SemaphoreFullException)
        {
            // The previous change has not been processed yet.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        _changed.Dispose();
    }

    private async Task RunAsync(Task serving, CancellationToken ct)
    {
        if (_directory.Trial is { } overtaken && !_binaries.IsFrom(_directory.Next) && !_binaries.IsFrom(_directory.Before))
        {
            Fail(overtaken, $"other binaries were installed on the node during the upgrade; {RetryAdvice}", rollBack: false);
        }
        else if (_directory.Trial is { } trial)
        {
            if (!_binaries.IsFrom(_directory.Next))
            {
                Fail(trial, "the machine stopped while the binaries were being replaced", rollBack: true);
                _restart.TrySetResult();
                return;
            }

            await serving.WaitAsync(ct);
            if (_directory.Trial == trial)
            {
                _directory.Succeed(trial, _binaries.Mark);
                LogServes(_logger, trial);
                UpdateLabels();
            }
        }

        if (_whyNot is not null)
        {
            return;
        }

        await AdoptBinariesAsync(ct);
        do
        {
            await _changed.WaitAsync(ct);
        }
        while (!await HandleAsync(_request, mayPredateBinaries: false, ct));
        _restart.TrySetResult();
    }

    // Binaries that came from elsewhere, such as apt, take precedence over the request that is waiting when they first run.
    private async Task AdoptBinariesAsync(CancellationToken ct)
    {
        string mark = _binaries.Mark;
        if (_directory.Served == mark)
        {
            return;
        }

        string? waiting = await _firstRequest.Task.WaitAsync(ct);
        if (_directory.Installed(mark) is null && waiting is not null)
        {
            _ = await HandleAsync(waiting, mayPredateBinaries: true, ct);
            if (waiting == _directory.Fulfilled)
            {
                string digest = PackageLabels.DigestOf(waiting);
                LogKeeps(_logger, digest);
            }
        }

        try
        {
            _directory.NoteServed(mark);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotRecorded(_logger, e.Message);
        }
    }

    /// <returns>Whether the binaries were replaced.</returns>
    private async Task<bool> HandleAsync(string? request, bool mayPredateBinaries, CancellationToken ct)
    {
        if (string.IsNullOrEmpty(request))
        {
            return false;
        }

        try
        {
            var history = new UpgradeHistory(
                _directory.Fulfilled, _directory.Installed(_binaries.Mark) is not null, _directory.Failed?.Request);
            switch (history.StepFor(request, mayPredateBinaries))
            {
                case UpgradeStep.Install:
                    await ReplaceAsync(request, ct);
                    return true;
                case UpgradeStep.Confirm:
                    _directory.Succeed(request, _binaries.Mark);
                    UpdateLabels();
                    break;
                case UpgradeStep.RefuseOverOtherInstallation:
                    Fail(request, $"other binaries were installed on the node before it got the request; {RetryAdvice}", rollBack: false);
                    break;
                case UpgradeStep.RefuseAsOutdated:
                    Fail(request, $"the request is older than the last one that the node carried out; {RetryAdvice}", rollBack: false);
                    break;
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            Fail(request, e is RpcException rpc ? rpc.Status.Detail : e.Message, rollBack: true);
        }

        return false;
    }

    private async Task ReplaceAsync(string request, CancellationToken ct)
    {
        string digest = PackageLabels.DigestOf(request);
        LogReplacing(_logger, digest);
        StoredPackage package = await _packages.FindAsync(digest, ct)
            ?? await FetchAsync(digest, ct);
        _directory.Prepare();
        await PackageBinaries.ExtractAsync(package.Path, _directory.Next, ct);
        await NodeBinaries.TryAsync(Path.Combine(_directory.Next, "swarmd"), ct);
        _binaries.CopyTo(_directory.Before);
        // Record the trial first, so that a start after a power failure knows about it.
        _directory.Try(request);
        await _binaries.InstallAsync(package.Path, _directory.Next, ct);
        UpgradeWatch.Start(_stateDirectory, _binaries.Daemon);
    }

    private void Fail(string request, string why, bool rollBack)
    {
        LogFailed(_logger, request, why);
        try
        {
            if (rollBack && _directory.Trial is not null)
            {
                _binaries.Replace(_directory.Before);
            }

            _directory.Fail(request, why);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // For example, the disk is full. The node's label still reports the reason.
            LogFailed(_logger, request, e.Message);
        }

        UpdateLabels();
        _labels[PackageLabels.Failed] = $"{request} {why}";
        LabelsChanged();
    }

    // The leader may change, and the new one may receive the package a moment later.
    private async Task<StoredPackage> FetchAsync(string digest, CancellationToken ct)
    {
        long began = _time.GetTimestamp();
        while (true)
        {
            try
            {
                using GrpcChannel channel = _connect();
                using AsyncServerStreamingCall<PackagePiece> call = new Skep.V1.Packages.PackagesClient(channel)
                    .Fetch(new FetchPackageRequest { Digest = digest }, cancellationToken: ct);
                return await _packages.WriteAsync(
                    async file =>
                    {
                        while (await call.ResponseStream.MoveNext(ct))
                        {
                            await file.WriteAsync(call.ResponseStream.Current.Data.Memory, ct);
                        }
                    },
                    new PackageDescription { Digest = digest },
                    ct);
            }
            catch (Exception e) when (!ct.IsCancellationRequested && _time.GetElapsedTime(began) < FetchWithin
                && e is IOException or RpcException { StatusCode: StatusCode.Unavailable or StatusCode.NotFound or StatusCode.Cancelled })
            {
                await Task.Delay(FetchPause, _time, ct);
            }
        }
    }

    private void UpdateLabels()
    {
        if (_whyNot is not null)
        {
            _labels[PackageLabels.Unable] = _whyNot;
            return;
        }

        string? installed = _directory.Installed(_binaries.Mark);
        _labels[PackageLabels.Installed] = installed ?? "";
        if (_directory.Failed is { } failed && failed.Request != installed)
        {
            _labels[PackageLabels.Failed] = $"{failed.Request} {failed.Why}";
        }

        LabelsChanged();
    }

    [LoggerMessage(EventId = 2711, Level = LogLevel.Information, Message = "Replacing this node's binaries with package {Digest}")]
    private static partial void LogReplacing(ILogger logger, string digest);

    [LoggerMessage(EventId = 2712, Level = LogLevel.Information, Message = "Upgraded to package {Digest}")]
    private static partial void LogServes(ILogger logger, string digest);

    [LoggerMessage(
        EventId = 2713,
        Level = LogLevel.Error,
        Message = "Upgrade to package {Digest} failed; this node continues with its previous binaries: {Reason}")]
    private static partial void LogFailed(ILogger logger, string digest, string reason);

    [LoggerMessage(
        EventId = 2714,
        Level = LogLevel.Information,
        Message = "This node keeps the binaries that were installed on it after its upgrade to package {Digest}")]
    private static partial void LogKeeps(ILogger logger, string digest);

    [LoggerMessage(
        EventId = 2715,
        Level = LogLevel.Warning,
        Message = "Cannot record which binaries this node runs, so it will refuse an upgrade that is requested while it is down: {Reason}")]
    private static partial void LogNotRecorded(ILogger logger, string reason);
}
