using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Specs;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Agent.Volumes;

/// <summary>
/// Remembers when a task last started with each host directory, and on which mount. A restored cluster does not know where a service has
/// run since its backup, and a node that has booted without the directory's disk has no files that would tell.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class DirectoryUses
{
    public const int MaxPaths = 2_000;

    private const int MaxNestedPaths = 16;
    private const string FileName = "directories";

    private readonly ConcurrentDictionary<string, BindSource> _uses = new(StringComparer.Ordinal);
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
            _uses[source.Path] = source;
        }
    }

    /// <summary>Null if no task has started with the directory.</summary>
    public Timestamp? LastUseOf(string path) => _uses.GetValueOrDefault(path)?.UsedAt;

    /// <summary>What was found at a path, with what its last use adds to that.</summary>
    public BindSource Describe(BindSource found) => _uses.TryGetValue(found.Path, out BindSource? use)
        ? new(found) { UsedAt = use.UsedAt, FormerMountPoint = HasWrongMount(found, use) ? use.MountPoint : "" }
        : found;

    /// <summary>The last used paths inside or around one that has no use of its own. Only they can show a wrong mount.</summary>
    public List<string> FindNested(string path)
    {
        IEnumerable<string> nested =
            from use in _uses.Values
            where HostBinds.IsWithin(use.Path, path) || HostBinds.IsWithin(path, use.Path)
            orderby use.UsedAt descending
            select use.Path;
        return _uses.ContainsKey(path) ? [] : [.. nested.Take(MaxNestedPaths)];
    }

    /// <summary>Completes when the use is on disk. A full disk does not keep the task from starting.</summary>
    public Task AddAsync(List<string> paths)
    {
        var now = _time.GetUtcNow().ToTimestamp();
        return WriteAsync(paths.ConvertAll(path => UseOf(_uses.GetValueOrDefault(path) ?? new() { Path = path }, now)));
    }

    /// <summary>Adds the uses of the directories that differ from the last ones at their paths, unless they are the wrong ones.</summary>
    /// <param name="described">The directories with which a task is about to start.</param>
    public Task AddMountsAsync(IEnumerable<BindSource> described)
    {
        var now = _time.GetUtcNow().ToTimestamp();
        IEnumerable<BindSource> changed =
            from source in described
            let last = _uses.GetValueOrDefault(source.Path)
            where source is { MountPoint.Length: > 0, FormerMountPoint: "", WrongNested: null }
            where source.MountPoint != last?.MountPoint || !IsSameDirectory(source, last)
            select UseOf(source, now);
        return WriteAsync([.. changed]);
    }

    /// <summary>Adds the uses of the directories that have none recorded.</summary>
    public Task AddMissedAsync(IEnumerable<BindSource> uses) => WriteAsync([.. uses.Where(use => LastUseOf(use.Path) is null)]);

    private static BindSource UseOf(BindSource source, Timestamp now) =>
        new() { Path = source.Path, UsedAt = now, MountPoint = source.MountPoint, Inode = source.Inode, CreatedAt = source.CreatedAt };

    // Inode numbers repeat on other disks, and birth times within a tick of the kernel's clock.
    private static bool IsSameDirectory(BindSource a, BindSource b) => a.Inode == b.Inode && Equals(a.CreatedAt, b.CreatedAt);

    // Without its mount, the path leads to the file system beneath, which may have an old copy. A mount that returns hides what was written
    // there. If the directory has changed since the last use, a person has put the data there, or has agreed to continue without it.
    private static bool HasWrongMount(BindSource found, BindSource use)
    {
        bool isOlder = found.Kind == Kind.Missing || (found.Kind == Kind.Directory && found.ChangedAt < use.UsedAt);
        if (!isOlder || found.MountPoint.Length == 0 || use.MountPoint.Length == 0)
        {
            return false;
        }
        if (found.CreatedAt is not null && use.CreatedAt is not null)
        {
            return !IsSameDirectory(found, use);
        }

        // A path gets to an unrelated mount only through a link that a person has made.
        (string now, string before) = (found.MountPoint.TrimEnd('/'), use.MountPoint.TrimEnd('/'));
        return now != before && (HostBinds.IsWithin(before, now) || HostBinds.IsWithin(now, before));
    }

    private async Task WriteAsync(List<BindSource> uses)
    {
        if (uses.Count == 0)
        {
            return;
        }

        await _turn.WaitAsync();
        try
        {
            uses.ForEach(use => _uses[use.Path] = use);
            ForgetOldest();
            WholeFile.Write(_file, new BindSourceList { Paths = { _uses.Values } }.ToByteArray());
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
        foreach (BindSource use in _uses.Values.OrderByDescending(static use => use.UsedAt).Skip(MaxPaths))
        {
            _uses.TryRemove(use.Path, out _);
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
