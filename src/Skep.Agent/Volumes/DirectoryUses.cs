using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.V1;

namespace Skep.Agent.Volumes;

/// <summary>
/// Remembers when a task last started with each host directory. A restored cluster does not know where a service has run since its
/// backup, and a node that has booted without the directory's disk has no files that would tell.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class DirectoryUses
{
    public const int MaxPaths = 2_000;

    private const string FileName = "directories";

    private readonly ConcurrentDictionary<string, Timestamp> _usedAt = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly string _file;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <param name="directory">The agent's own, which must exist.</param>
    public DirectoryUses(string directory, TimeProvider time, ILogger logger)
    {
        (_file, _time, _logger) = (Path.Combine(directory, FileName), time, logger);
        foreach (BindSource source in Read())
        {
            _usedAt[source.Path] = source.UsedAt;
        }
    }

    /// <summary>Null if no task has started with the directory.</summary>
    public Timestamp? LastUseOf(string path) => _usedAt.GetValueOrDefault(path);

    /// <summary>Completes when the use is on disk. A full disk does not keep the task from starting.</summary>
    public Task AddAsync(List<string> paths)
    {
        var now = _time.GetUtcNow().ToTimestamp();
        return WriteAsync(paths.ConvertAll(path => new BindSource { Path = path, UsedAt = now }));
    }

    /// <summary>Adds the uses of the directories that have none recorded.</summary>
    public Task AddMissedAsync(IEnumerable<BindSource> uses) => WriteAsync([.. uses.Where(use => LastUseOf(use.Path) is null)]);

    private async Task WriteAsync(List<BindSource> uses)
    {
        if (uses.Count == 0)
        {
            return;
        }

        await _turn.WaitAsync();
        try
        {
            uses.ForEach(use => _usedAt[use.Path] = use.UsedAt);
            ForgetOldest();
            IEnumerable<BindSource> all = _usedAt.Select(static use => new BindSource { Path = use.Key, UsedAt = use.Value });
            WholeFile.Write(_file, new BindSourceList { Paths = { all } }.ToByteArray());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            VolumeLog.UsesNotWritten(_logger, _file, e.Message);
        }
        finally
        {
            _turn.Release();
        }
    }

    private void ForgetOldest()
    {
        foreach ((string path, _) in _usedAt.ToArray().OrderByDescending(static use => use.Value).Skip(MaxPaths))
        {
            _usedAt.TryRemove(path, out _);
        }
    }

    private IEnumerable<BindSource> Read()
    {
        try
        {
            return File.Exists(_file) ? BindSourceList.Parser.ParseFrom(File.ReadAllBytes(_file)).Paths : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            VolumeLog.UsesNotRead(_logger, _file, e.Message);
            return [];
        }
    }
}
