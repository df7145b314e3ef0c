using System.Runtime.CompilerServices;
using Skep.Coordination.Client.Requests;
using Skep.Coordination.Client.Watches;
using Skep.Jute;

namespace Skep.Coordination.Client;

public sealed partial class CoordinationClient
{
    /// <summary>How many events may wait to be read before a watch's stream ends with <see cref="WatchOverflowException"/>.</summary>
    public const int DefaultWatchCapacity = 4096;

    /// <summary>
    /// Returns the events at a path (or also below it, with a recursive watch) from the moment the enumeration begins. To set the watch
    /// before reading something, use <see cref="OpenWatchAsync"/>. Needs ZooKeeper 3.6 or newer.
    /// </summary>
    /// <inheritdoc cref="OpenWatchAsync" path="/exception"/>
    public async IAsyncEnumerable<WatchedEvent> WatchAsync(
        string path, WatchMode mode, [EnumeratorCancellation] CancellationToken ct = default)
    {
        WatchStream stream = await OpenWatchAsync(path, mode, ct: ct).ConfigureAwait(false);
        try
        {
            await foreach (WatchedEvent e in stream.WithCancellation(ct).ConfigureAwait(false))
            {
                yield return e;
            }
        }
        finally
        {
            await stream.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Sets a persistent watch, which is active when this method returns. The znode need not exist.</summary>
    /// <param name="path">The path to watch.</param>
    /// <param name="mode">Whether to watch only the znode or also its descendants.</param>
    /// <param name="capacity">
    /// How many events may wait to be read; one more ends the stream with <see cref="WatchOverflowException"/>.
    /// </param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="InvalidOperationException">This client already watches the path in the other mode.</exception>
    public async Task<WatchStream> OpenWatchAsync(
        string path, WatchMode mode, int capacity = DefaultWatchCapacity, CancellationToken ct = default)
    {
        var stream = new WatchStream(path, _chroot.Full(path), mode, capacity) { Forget = Forget };
        var frame = RequestFrame.Make(OpCode.AddWatch, new AddWatchRequest(stream.ServerPath, (int)mode));
        var request = new Request<bool>(OpCode.AddWatch, path, frame, Checked(OpCode.AddWatch, path, static (ref JuteReader _) => true))
        {
            IsRepeatable = true,
        };
        try
        {
            await _session.SendAsync(request, ct, () => _watches.Add(stream)).ConfigureAwait(false);
            return stream;
        }
        catch (CoordinationException e)
        {
            _watches.Refused(stream, e);
            throw;
        }
        catch
        {
            Forget(stream);
            throw;
        }
    }

    /// <summary>Like <see cref="GetDataAsync"/>, and sets a watch that fires when the znode changes or is deleted.</summary>
    public Task<Watched<NodeData>> GetDataAndWatchAsync(string path, CancellationToken ct = default) =>
        ReadAndWatchAsync(OpCode.GetData, path, WatchKind.Data, Checked(OpCode.GetData, path, ReadData), ct);

    /// <summary>Like <see cref="ExistsAsync"/>, and sets a watch that fires when the znode is created, changes or is deleted.</summary>
    public Task<Watched<Stat?>> ExistsAndWatchAsync(string path, CancellationToken ct = default) =>
        ReadAndWatchAsync(OpCode.Exists, path, WatchKind.Exist, (error, body) => ReadExists(path, error, body), ct);

    /// <summary>
    /// Like <see cref="GetChildrenAsync"/>, and sets a watch that fires when a child is created or deleted, or the znode itself is deleted.
    /// </summary>
    public Task<Watched<NodeChildren>> GetChildrenAndWatchAsync(string path, CancellationToken ct = default) =>
        ReadAndWatchAsync(OpCode.GetChildren2, path, WatchKind.Child, Checked(OpCode.GetChildren2, path, ReadChildren), ct);

    private async Task<Watched<T>> ReadAndWatchAsync<T>(
        OpCode op, string path, WatchKind kind, Func<ErrorCode, ReadOnlyMemory<byte>, T> read, CancellationToken ct)
    {
        var watch = new OneShot(_chroot.Full(path), kind);
        var frame = RequestFrame.Make(op, new PathWatchRequest(watch.Path, true));
        var request = new Request<T>(op, path, frame, (error, body) =>
        {
            T result = read(error, body);
            // The server stores the watch of an existing znode under its data watches, whichever request has set it.
            _watches.Activate(watch, kind == WatchKind.Exist && error == ErrorCode.Ok ? WatchKind.Data : kind);
            return result;
        })
        { IsRepeatable = true };
        try
        {
            T result = await SendAsync(request, ct, () =>
            {
                if (!_watches.Add(watch))
                {
                    frame.ClearWatchFlag();
                }
            }).ConfigureAwait(false);
            return new Watched<T>(result, watch.Task, () => Forget(watch));
        }
        catch (CoordinationException)
        {
            // Without a response the server has set no watch, so there is none to remove.
            lock (_watches.Gate)
            {
                _watches.Remove(watch);
            }
            throw;
        }
        catch
        {
            Forget(watch);
            throw;
        }
    }

    private void Forget(OneShot watch)
    {
        lock (_watches.Gate)
        {
            TakeBack(watch.Path, _watches.Remove(watch));
        }
    }

    private void Forget(WatchStream stream)
    {
        lock (_watches.Gate)
        {
            TakeBack(stream.ServerPath, _watches.Remove(stream));
        }
    }

    // The request removes all watches of the session for this path, so it is sent only if no other watch here needs them.
    private void TakeBack(string serverPath, bool isLast)
    {
        if (isLast)
        {
            const int any = 3;
            var frame = RequestFrame.Make(OpCode.RemoveWatches, new TypedWatchRequest(serverPath, any));
            _session.TryPost(new Request<bool>(OpCode.RemoveWatches, serverPath, frame, static (_, _) => true));
        }
    }
}
