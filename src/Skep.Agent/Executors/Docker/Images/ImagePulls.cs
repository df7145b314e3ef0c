using System.Collections.Concurrent;
using Docker.DotNet;
using Docker.DotNet.Models;
using Microsoft.Extensions.Logging;
using Skep.Specs;

namespace Skep.Agent.Executors.Docker.Images;

/// <summary>
/// Pulls images, or loads them if they are the cluster's, and records those that are new to the engine. If several tasks need the same
/// image, it is transferred once.
/// </summary>
internal sealed class ImagePulls(EngineClient engine, int maxPulls, ImageLoads loads, ImageLedger ledger, ILogger logger) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromHours(1);
    private readonly ConcurrentDictionary<(string Image, string Auth), Lazy<Pull>> _running = new();
    private readonly SemaphoreSlim _slots = new(maxPulls);
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Pulls the image. If no task waits for it any more, the pull is cancelled.</summary>
    /// <returns>Why the image could not be pulled; null if it was pulled.</returns>
    /// <exception cref="TaskTemporaryException">The engine does not respond.</exception>
    public async Task<string?> PullAsync(string image, string registryAuth, CancellationToken ct)
    {
        (string image, string registryAuth) key = (image, registryAuth);
        while (true)
        {
            Pull pull = _running.GetOrAdd(key, k => new Lazy<Pull>(() => Begin(k))).Value;
            if (!pull.Join())
            {
                // This pull was just cancelled and will remove itself from the list.
                await Task.WhenAny(pull.Ended).WaitAsync(ct);
                continue;
            }

            try
            {
                return await pull.Ended.WaitAsync(ct);
            }
            finally
            {
                pull.Part();
            }
        }
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private Pull Begin((string Image, string Auth) key)
    {
        var pull = new Pull(_stopping.Token);
        pull.Ended = Task.Run(async () =>
        {
            try
            {
                await _slots.WaitAsync(pull.Token);
                try
                {
                    if (ClusterImage.Of(key.Image) is { } own)
                    {
                        await loads.LoadAsync(own, pull.Token);
                        return null;
                    }

                    return await PullAndRecordAsync(key.Image, key.Auth, pull.Token);
                }
                finally
                {
                    _slots.Release();
                }
            }
            finally
            {
                _running.TryRemove(key, out _);
            }
        });
        return pull;
    }

    private async Task<string?> PullAndRecordAsync(string image, string registryAuth, CancellationToken ct)
    {
        // The engine may have the same image under another name, which a pull does not reveal.
        HashSet<string> before;
        try
        {
            before = await engine.ImageIdsAsync(ct);
        }
        catch (EngineException e)
        {
            ImageLog.NotListed(logger, image, e.Message);
            return await RunAsync(image, registryAuth, ct);
        }

        if (await RunAsync(image, registryAuth, ct) is { } failure)
        {
            return failure;
        }

        try
        {
            if (await engine.FindImageAsync(image, ct) is { } pulled && !before.Contains(pulled.Id))
            {
                ledger.Add(pulled);
            }
        }
        catch (EngineException e)
        {
            ImageLog.NotListed(logger, image, e.Message);
        }

        return null;
    }

    private async Task<string?> RunAsync(string image, string registryAuth, CancellationToken ct)
    {
        var progress = new LastError();
        var headers = new Dictionary<string, string>();
        if (registryAuth.Length > 0)
        {
            headers["X-Registry-Auth"] = registryAuth.ReplaceLineEndings("");
        }

        string? failure;
        try
        {
            await engine.CallUnboundedAsync(
                async (client, token) =>
                {
                    await client.Images.CreateImageAsync(new ImagesCreateParameters { FromImage = image }, null, headers, progress, token);
                    return true;
                },
                Timeout,
                ct);
            failure = progress.Message;
        }
        catch (EngineException e)
        {
            failure = e.Message;
        }
        catch (TaskTemporaryException e) when (e.InnerException is DockerApiException)
        {
            // The engine has responded, so the failure comes from the registry. The image may exist on this machine already.
            failure = e.Message;
        }

        if (failure is not null)
        {
            DockerLog.PullFailed(logger, image, failure);
        }

        return failure;
    }

    private sealed class LastError : IProgress<JSONMessage>
    {
        public string? Message { get; private set; }

        public void Report(JSONMessage value) => Message = value.Error?.Message ?? Message;
    }

    private sealed class Pull(CancellationToken stopping)
    {
        private readonly Lock _gate = new();
        private readonly CancellationTokenSource _abort = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        private int _waiting;
        private bool _givenUp;

        public CancellationToken Token => _abort.Token;

        public Task<string?> Ended { get; set; } = Task.FromResult<string?>(null);

        public bool Join()
        {
            lock (_gate)
            {
                if (_givenUp || _abort.IsCancellationRequested)
                {
                    return false;
                }

                _waiting++;
                return true;
            }
        }

        public void Part()
        {
            lock (_gate)
            {
                if (--_waiting > 0 || Ended.IsCompleted)
                {
                    return;
                }

                // Set inside the lock, so that no other task can join this pull before it is cancelled.
                _givenUp = true;
            }

            _abort.Cancel();
        }
    }
}
