using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Specs;
using Skep.V1;

namespace Skep.Agent.Volumes;

/// <summary>
/// Remembers when a task last started with each host directory, and on which mount. A restored cluster does not know where a service has
/// run since its backup, and a node that has booted without the directory's disk has no files that would tell.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore never creates a wait handle.")]
internal sealed class DirectoryUses
{
    public const int MaxPaths = 2_000;

    private const int MaxPathsInside = 32;
    private const string FileName = "directories";

    private readonly ConcurrentDictionary<string, BindSource> _uses = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly string _file;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private bool _isSaved = true;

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
    public Timestamp? LastUseOf(string path) => Find(path)?.UsedAt;

    /// <summary>What was found at a path, with what its last use adds to that.</summary>
    public BindSource Describe(BindSource found)
    {
        if (Find(found.Path) is not { } use)
        {
            return found;
        }
        bool hasChanged = MountRule.HasChanged(found, use);
        return new(found)
        {
            UsedAt = use.UsedAt,
            FormerMountPoint = hasChanged ? use.MountPoint : "",
            IsReplaced = !hasChanged && MountRule.IsReplaced(found, use),
            IsAccepted = use.IsAccepted && !hasChanged && found.Inode == use.Inode,
        };
    }

    /// <summary>The last used paths inside a directory, whose own path is normalized.</summary>
    public IEnumerable<string> FindInside(string directory) => _uses.Values
        .Where(use => use.Path != directory && HostBinds.IsWithin(use.Path, directory))
        .OrderByDescending(static use => use.UsedAt).Take(MaxPathsInside).Select(static use => use.Path);

    /// <summary>
    /// The paths that stand in for one whose mount is not recorded: the nearest used one around it, and the last used one inside it.
    /// </summary>
    public List<string> FindNested(string path)
    {
        if (Find(path) is { MountPoint.Length: > 0 })
        {
            return [];
        }
        path = HostBinds.Normalize(path);
        List<BindSource> known = [.. _uses.Values.Where(static use => use.MountPoint.Length > 0)];
        BindSource? around = known.Where(use => HostBinds.IsWithin(path, use.Path)).MaxBy(static use => use.Path.Length);
        BindSource? inside = known.Where(use => HostBinds.IsWithin(use.Path, path)).MaxBy(static use => use.UsedAt);
        return [.. new[] { around?.Path, inside?.Path }.OfType<string>()];
    }

    /// <summary>Completes when the use is on disk. A full disk does not keep the task from starting.</summary>
    public Task AddAsync(List<string> paths)
    {
        var now = _time.GetUtcNow().ToTimestamp();
        return WriteAsync(paths.ConvertAll(path => UseOf(Find(path) ?? new() { Path = path }, now)));
    }

    /// <summary>Adds the uses of the directories that differ from the last ones at their paths, unless they are the wrong ones.</summary>
    /// <param name="described">The directories with which a task is about to start.</param>
    public Task AddMountsAsync(IEnumerable<BindSource> described)
    {
        var now = _time.GetUtcNow().ToTimestamp();
        IEnumerable<BindSource> changed =
            from source in described
            let last = Find(source.Path)
            where source is { MountPoint.Length: > 0, FormerMountPoint: "" } && !UseOf(source, last?.UsedAt).Equals(last)
            select UseOf(source, now);
        return WriteAsync([.. changed]);
    }

    /// <summary>Adds the uses of the directories that have none recorded.</summary>
    public Task AddMissedAsync(IEnumerable<BindSource> uses) =>
        WriteAsync([.. uses.Where(use => LastUseOf(use.Path) is null).Select(static use => UseOf(use, use.UsedAt))]);

    /// <summary>Makes the present directory the expected one. That is no use, because no task may follow.</summary>
    public Task AcceptAsync(BindSource found) => WriteAsync([new(UseOf(found, LastUseOf(found.Path))) { IsAccepted = true }]);

    /// <summary>Forgets on which mounts the paths in a directory were. Its own path is normalized.</summary>
    public Task ForgetMountsAsync(string directory)
    {
        IEnumerable<BindSource> inside = _uses.Values.Where(use => HostBinds.IsWithin(use.Path, directory));
        return WriteAsync([.. inside.Select(static use => new BindSource { Path = use.Path, UsedAt = use.UsedAt })]);
    }

    /// <summary>Repeats a write that has failed, as on a full disk.</summary>
    public Task SaveAsync() => WriteAsync([]);

    private static BindSource UseOf(BindSource source, Timestamp? usedAt) => new()
    {
        Path = HostBinds.Normalize(source.Path),
        UsedAt = usedAt,
        Kind = source.Kind,
        IsSharedOrInMemory = source.IsSharedOrInMemory,
        Inode = source.Inode,
        CreatedAt = source.CreatedAt,
        MountPoint = source.MountPoint,
        MountCreatedAt = source.MountCreatedAt,
    };

    private BindSource? Find(string path) => _uses.GetValueOrDefault(HostBinds.Normalize(path));

    private async Task WriteAsync(List<BindSource> uses)
    {
        await _turn.WaitAsync();
        try
        {
            if (uses.Count == 0 && _isSaved)
            {
                return;
            }
            _isSaved = false;
            uses.ForEach(use => _uses[use.Path] = use);
            ForgetOldest();
            WholeFile.Write(_file, new BindSourceList { Paths = { _uses.Values } }.ToByteArray());
            _isSaved = true;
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
