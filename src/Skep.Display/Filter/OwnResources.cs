using System.Collections.Concurrent;

namespace Skep.Display.Filter;

/// <summary>
/// The resources that one task's programs have on the user's X server. Programs of a task may use each other's, as Chromium's processes do.
/// </summary>
/// <param name="idMask">The bits of an id that a client chooses; the other bits say whose it is.</param>
public sealed class OwnResources(uint idMask)
{
    /// <summary>The maximum number of windows, and of pictures of windows, that a task has at a time.</summary>
    public const int MaxWindows = 65_536;

    private readonly ConcurrentDictionary<uint, byte> _clients = new();

    // Each window's parent; 0 for a top-level window.
    private readonly ConcurrentDictionary<uint, uint> _windows = new();
    private readonly ConcurrentDictionary<uint, byte> _windowPictures = new();
    private int _count;

    /// <summary>Adds a connection of the task.</summary>
    public void Add(uint idBase) => _clients.TryAdd(idBase, 0);

    /// <summary>
    /// Forgets a connection. Call it before the connection is closed: the server then gives the same ids to somebody else.
    /// </summary>
    public void Remove(uint idBase)
    {
        _clients.TryRemove(idBase, out _);
        foreach (uint id in _windows.Keys.Concat(_windowPictures.Keys).Where(id => (id & ~idMask) == idBase))
        {
            Forget(id);
        }
    }

    internal bool Has(uint id) => Owns(id);

    /// <summary>Whether a resource is one of the task's.</summary>
    public bool Owns(uint id) => _clients.ContainsKey(id & ~idMask);

    internal bool IsWindow(uint id) => _windows.ContainsKey(id);

    internal bool IsTopLevel(uint id) => _windows.TryGetValue(id, out uint parent) && parent == 0;

    internal bool IsWindowPicture(uint id) => _windowPictures.ContainsKey(id);

    internal void AddWindow(uint id, uint parent)
    {
        if (_windows.TryAdd(id, parent))
        {
            Count();
        }
        else
        {
            _windows[id] = parent;
        }
    }

    internal void AddWindowPicture(uint id)
    {
        if (_windowPictures.TryAdd(id, 0))
        {
            Count();
        }
    }

    internal void Forget(uint id)
    {
        if (_windows.TryRemove(id, out _) | _windowPictures.TryRemove(id, out _))
        {
            Interlocked.Decrement(ref _count);
        }
    }

    private void Count()
    {
        if (Interlocked.Increment(ref _count) > MaxWindows && Sweep() > MaxWindows)
        {
            throw new DisplayException($"the task's programs have more than {MaxWindows} windows; the connection is closed");
        }
    }

    // The server destroys a window's children with it, without a request for each.
    private int Sweep()
    {
        bool isChanged = true;
        while (isChanged)
        {
            isChanged = false;
            foreach ((uint id, uint parent) in _windows)
            {
                if (parent != 0 && !_windows.ContainsKey(parent))
                {
                    Forget(id);
                    isChanged = true;
                }
            }
        }
        return Volatile.Read(ref _count);
    }
}
