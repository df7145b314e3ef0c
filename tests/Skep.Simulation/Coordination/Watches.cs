using Skep.Jute;

namespace Skep.Simulation;

/// <summary>What a client watches, and what it must have been told by when.</summary>
internal sealed class Watches(Truth truth)
{
    private const int Deleted = 2;
    private const int ChildrenChanged = 4;
    private readonly List<Armed> _armed = [];

    public int Count => _armed.Count;

    public int Events { get; private set; }

    public void Clear() => _armed.Clear();

    /// <summary>A read left a watch behind: of a node's data, of a node that is not there, or of its children.</summary>
    public void Add(string path, bool ofChildren, bool isThere, long zxid)
    {
        // A second one at the same place fires with the first.
        if (!_armed.Exists(a => a.Path == path && a.OfChildren == ofChildren && !a.IsLasting))
        {
            _armed.Add(new Armed(path, ofChildren, isThere) { SinceZxid = zxid });
        }
    }

    /// <summary>
    /// A persistent watch is there: it tells every change of a node's data and of its children, beside whatever fires once.
    /// </summary>
    public void AddLasting(string path, long zxid)
    {
        if (!_armed.Exists(a => a.Path == path && a.IsLasting))
        {
            _armed.Add(new Armed(path, ofChildren: false, isThere: true) { SinceZxid = zxid, IsLasting = true });
            _armed.Add(new Armed(path, ofChildren: true, isThere: true) { SinceZxid = zxid, IsLasting = true });
        }
    }

    /// <summary>A response shows the tree at a zxid: all that happened up to there must have been told.</summary>
    public void Shown(int client, long zxid)
    {
        foreach (Armed armed in _armed)
        {
            if (!armed.IsRenewing && truth.NextChange(armed.Path, armed.OfChildren, armed.SinceZxid) is var change && change <= zxid)
            {
                throw new SimulationFailure(
                    "watches",
                    $"client {client} is shown zxid {zxid} before the event of {armed.Path} at {change}, which it watches "
                    + $"since {armed.SinceZxid}");
            }
        }
    }

    public void Fired(int client, WatcherEvent happened)
    {
        Events++;
        List<Armed> fired = _armed.FindAll(
            a => a.Path == happened.Path && (happened.Type == Deleted || a.OfChildren == (happened.Type == ChildrenChanged)));
        if (fired.Count == 0)
        {
            throw new SimulationFailure("watches", $"client {client} is told {happened.Type} of {happened.Path}, which it does not watch");
        }
        foreach (Armed armed in fired)
        {
            long change = truth.NextChange(armed.Path, armed.OfChildren, armed.SinceZxid);
            if (armed is { IsLasting: true, IsRenewing: true })
            {
                // What is told there is what others missed.
                continue;
            }
            if (change == long.MaxValue && !(armed.OfChildren && happened.Type == Deleted))
            {
                throw new SimulationFailure(
                    "watches",
                    $"client {client} is told {happened.Type} of {happened.Path}, and nothing happened there since zxid {armed.SinceZxid}");
            }
            if (armed.IsLasting)
            {
                armed.SinceZxid = change == long.MaxValue ? armed.SinceZxid : change;
            }
            else
            {
                _armed.Remove(armed);
            }
        }
    }

    /// <summary>What another connection has to set again; null for nothing.</summary>
    public SetWatches2? Renew(long zxid)
    {
        if (_armed.Count == 0)
        {
            return null;
        }
        _armed.ForEach(static a => a.IsRenewing = true);
        return new SetWatches2(
            zxid, Paths(a => a is { IsLasting: false, OfChildren: false, IsThere: true }), Paths(
                a => a is { IsLasting: false, OfChildren: false, IsThere: false }),
            Paths(a => a is { IsLasting: false, OfChildren: true }), Paths(a => a is { IsLasting: true, OfChildren: false }), []);

        string[] Paths(Predicate<Armed> which) => [.. _armed.FindAll(which).Select(a => a.Path)];
    }

    /// <summary>They are set again: what is left had not changed.</summary>
    public void Renewed(int client, long zxid)
    {
        foreach (Armed armed in _armed.Where(a => a.IsRenewing))
        {
            // Of a node that came and went meanwhile nobody knows, and of what a persistent watch would have told nobody tells.
            bool missed = !armed.IsLasting && (armed.IsThere || armed.OfChildren
                ? truth.NextChange(armed.Path, armed.OfChildren, armed.SinceZxid) <= zxid
                : truth.At(armed.Path, zxid).IsThere);
            if (missed)
            {
                throw new SimulationFailure(
                    "watches",
                    $"client {client} is not told what happened to {armed.Path} between zxid {armed.SinceZxid} and {zxid}, where "
                    + "it lost its connection");
            }
            (armed.IsRenewing, armed.SinceZxid) = (false, zxid);
        }
    }

    private sealed class Armed(string path, bool ofChildren, bool isThere)
    {
        public string Path => path;

        public bool OfChildren => ofChildren;

        /// <summary>Whether the node was there when it was set.</summary>
        public bool IsThere => isThere;

        /// <summary>Whether it stays when it fires.</summary>
        public bool IsLasting { get; init; }

        public long SinceZxid { get; set; }

        /// <summary>Whether it was requested on a new connection, without a response yet.</summary>
        public bool IsRenewing { get; set; }
    }
}
