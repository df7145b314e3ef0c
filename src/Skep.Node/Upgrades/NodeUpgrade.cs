using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Node.Packages;
using Skep.V1;

namespace Skep.Node.Upgrades;

/// <summary>
/// Exchanges this node's programs for those of a package when the node's label asks for it. The daemon then starts again in the same
/// process, with the new programs. If these do not serve, <see cref="UpgradeWatch"/> puts the former ones back.
/// <see cref="UpgradeHistory"/> decides which requests count.
/// </summary>
internal sealed partial class NodeUpgrade : IAsyncDisposable
{
    private static readonly TimeSpan FetchWithin = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FetchPause = TimeSpan.FromSeconds(1);

    private const string AskAgain = "to install that package, run swarmctl cluster upgrade again";

    private readonly string _stateDirectory;
    private readonly string? _whyNot;
    private readonly UpgradeDirectory _directory;
    private readonly NodeBinaries _programs;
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

    /// <param name="options">How the node runs.</param>
    /// <param name="programs">The node's binaries.</param>
    /// <param name="packages">Where the package is kept, so that a manager can hand it on.</param>
    /// <param name="connect">Connects to a manager.</param>
    /// <param name="time">Paces attempts.</param>
    /// <param name="logger">Told what happens.</param>
    public NodeUpgrade(
        NodeOptions options,
        NodeBinaries programs,
        PackageStore packages,
        Func<GrpcChannel> connect,
        TimeProvider time,
        ILogger<NodeUpgrade> logger)
    {
        _stateDirectory = options.StateDirectory;
        (_directory, _programs) = (new UpgradeDirectory(_stateDirectory), programs);
        (_packages, _connect, _time, _logger) = (packages, connect, time, logger);
        _whyNot = _programs.WhyNot(options);
        Tell();
    }

    /// <summary>What the node's description says of its package.</summary>
    public IReadOnlyDictionary<string, string> Labels => _labels;

    /// <summary>Completes when the daemon is to start again with other programs.</summary>
    public Task Restart => _restart.Task;

    /// <summary>Called when <see cref="Labels"/> have changed.</summary>
    public Action LabelsChanged { get; set; } = static () => { };

    /// <summary>Starts to fulfil requests.</summary>
    /// <param name="serving">Completes when a manager has accepted this node.</param>
    public void Start(Task serving) => _running = Task.Run(() => RunAsync(serving, _stopping.Token));

    /// <summary>Says which package the programs are to come from; null for those that are there.</summary>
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
            // The last change has not been looked at yet.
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
        if (_directory.Trial is { } overtaken && !_programs.IsFrom(_directory.Next) && !_programs.IsFrom(_directory.Before))
        {
            Fail(overtaken, $"other binaries were installed on the node during the upgrade; {AskAgain}", rollBack: false);
        }
        else if (_directory.Trial is { } trial)
        {
            if (!_programs.IsFrom(_directory.Next))
            {
                Fail(trial, "the machine stopped while the programs were exchanged", rollBack: true);
                _restart.TrySetResult();
                return;
            }

            await serving.WaitAsync(ct);
            if (_directory.Trial == trial)
            {
                _directory.Succeed(trial, _programs.Mark);
                LogServes(_logger, trial);
                Tell();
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
        string mark = _programs.Mark;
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
                _directory.Fulfilled, _directory.Installed(_programs.Mark) is not null, _directory.Failed?.Request);
            switch (history.StepFor(request, mayPredateBinaries))
            {
                case UpgradeStep.Install:
                    await ExchangeAsync(request, ct);
                    return true;
                case UpgradeStep.Confirm:
                    _directory.Succeed(request, _programs.Mark);
                    Tell();
                    break;
                case UpgradeStep.RefuseOverOtherInstallation:
                    Fail(request, $"other binaries were installed on the node before it got the request; {AskAgain}", rollBack: false);
                    break;
                case UpgradeStep.RefuseAsOutdated:
                    Fail(request, $"the request is older than the last one that the node carried out; {AskAgain}", rollBack: false);
                    break;
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            Fail(request, e is RpcException rpc ? rpc.Status.Detail : e.Message, rollBack: true);
        }

        return false;
    }

    private async Task ExchangeAsync(string request, CancellationToken ct)
    {
        string digest = PackageLabels.DigestOf(request);
        LogBegins(_logger, digest);
        KeptPackage package = await _packages.FindAsync(digest, ct)
            ?? await FetchAsync(digest, ct);
        _directory.Prepare();
        await PackageBinaries.UnpackAsync(package.Path, _directory.Next, ct);
        await NodeBinaries.TryAsync(Path.Combine(_directory.Next, "swarmd"), ct);
        _programs.CopyTo(_directory.Before);
        // First the note, so that a start after a power cut knows of the exchange.
        _directory.Try(request);
        await _programs.InstallAsync(package.Path, _directory.Next, ct);
        UpgradeWatch.Start(_stateDirectory, _programs.Daemon);
    }

    private void Fail(string request, string why, bool rollBack)
    {
        LogFailed(_logger, request, why);
        try
        {
            if (rollBack && _directory.Trial is not null)
            {
                _programs.Replace(_directory.Before);
            }

            _directory.Fail(request, why);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The disk is full, say. The node's label still tells why.
            LogFailed(_logger, request, e.Message);
        }

        Tell();
        _labels[PackageLabels.Failed] = $"{request} {why}";
        LabelsChanged();
    }

    // The leader may change meanwhile, and the next one get the package a moment later.
    private async Task<KeptPackage> FetchAsync(string digest, CancellationToken ct)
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

    private void Tell()
    {
        if (_whyNot is not null)
        {
            _labels[PackageLabels.Unable] = _whyNot;
            return;
        }

        string? installed = _directory.Installed(_programs.Mark);
        _labels[PackageLabels.Installed] = installed ?? "";
        if (_directory.Failed is { } failed && failed.Request != installed)
        {
            _labels[PackageLabels.Failed] = $"{failed.Request} {failed.Why}";
        }

        LabelsChanged();
    }

    [LoggerMessage(EventId = 2711, Level = LogLevel.Information, Message = "Exchanging this node's programs for those of package {Digest}")]
    private static partial void LogBegins(ILogger logger, string digest);

    [LoggerMessage(EventId = 2712, Level = LogLevel.Information, Message = "The programs of package {Digest} serve")]
    private static partial void LogServes(ILogger logger, string digest);

    [LoggerMessage(
        EventId = 2713,
        Level = LogLevel.Error,
        Message = "The programs of package {Digest} cannot be used, and this node goes on with those it had: {Reason}")]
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
