using System.Runtime.InteropServices;
using Skep.Coordination.Client.Requests;
using Skep.Jute;

namespace Skep.Coordination.Client.Watches;

/// <summary>
/// All watches of a client. Servers before ZooKeeper 3.9 keep one mode for each path of a session. So a path has at most one persistent
/// watch here, and a one-shot watch at the same path uses its events instead of a watch of its own.
/// </summary>
internal sealed partial class WatchBook(Chroot chroot)
{
    private readonly Dictionary<string, List<OneShot>> _oneShots = [];
    private readonly Dictionary<string, List<WatchStream>> _streams = [];

    /// <summary>Held while a watch changes here and the matching request is queued, so that both happen in the same order.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Registers a one-shot watch whose read is about to be queued.</summary>
    /// <returns>Whether the server must set a watch for it.</returns>
    public bool Add(OneShot watch)
    {
        (CollectionsMarshal.GetValueRefOrAddDefault(_oneShots, watch.Path, out _) ??= []).Add(watch);
        return !_streams.ContainsKey(watch.Path);
    }

    /// <summary>The read has its response: from then on the watch can fire.</summary>
    public void Activate(OneShot watch, WatchKind kind)
    {
        lock (Gate)
        {
            watch.Kind = kind;
            watch.IsActive = true;
        }
    }

    /// <returns>Whether the path has no watch left. The caller must hold the lock.</returns>
    public bool Remove(OneShot watch)
    {
        watch.End(null);
        return Remove(_oneShots, watch.Path, watch) && !IsWatched(watch.Path);
    }

    /// <exception cref="InvalidOperationException">The path is already watched in the other mode.</exception>
    public void Add(WatchStream stream)
    {
        ref List<WatchStream>? there = ref CollectionsMarshal.GetValueRefOrAddDefault(_streams, stream.ServerPath, out _);
        if (there is [var other, ..] && other.Mode != stream.Mode)
        {
            throw new InvalidOperationException(
                $"this client already watches {stream.Path} with the mode {other.Mode}, and servers before ZooKeeper 3.9 keep one mode "
                + "for each path of a session: use the same mode, or another client");
        }
        (there ??= []).Add(stream);
    }

    /// <returns>Whether the path has no watch left. The caller must hold the lock.</returns>
    public bool Remove(WatchStream stream) => Remove(_streams, stream.ServerPath, stream) && !IsWatched(stream.ServerPath);

    /// <summary>The server refused a persistent watch, so the one-shot watches that depend on it cannot fire.</summary>
    public void Refused(WatchStream stream, Exception reason)
    {
        lock (Gate)
        {
            Remove(stream);
            if (!_streams.ContainsKey(stream.ServerPath) && _oneShots.Remove(stream.ServerPath, out List<OneShot>? orphans))
            {
                orphans.ForEach(o => o.End(reason));
            }
        }
    }

    /// <summary>Ends all watches: with an exception if the session has ended, or with null if the client was closed.</summary>
    public void EndAll(Exception? reason)
    {
        lock (Gate)
        {
            foreach (OneShot watch in _oneShots.Values.SelectMany(w => w))
            {
                watch.End(reason);
            }
            foreach (WatchStream stream in _streams.Values.SelectMany(s => s))
            {
                stream.End(reason);
            }
            _oneShots.Clear();
            _streams.Clear();
        }
    }

    private bool IsWatched(string path) => _oneShots.ContainsKey(path) || _streams.ContainsKey(path);

    private static bool Remove<T>(Dictionary<string, List<T>> book, string path, T watch)
    {
        if (!book.TryGetValue(path, out List<T>? there) || !there.Remove(watch))
        {
            return false;
        }
        if (there.Count == 0)
        {
            book.Remove(path);
        }
        return true;
    }
}
