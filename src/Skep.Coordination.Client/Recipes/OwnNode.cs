using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// Creates and deletes the znodes of recipes. If a connection is lost, it leaves neither a duplicate nor an abandoned znode.
/// </summary>
internal static class OwnNode
{
    // The server may delete an unused parent before the znode in it is created, but hardly this many times in a row.
    private const int Attempts = 8;

    /// <summary>
    /// Creates an ephemeral sequential znode. Its name begins with a random id: if the response is lost, the client first looks for a znode
    /// with that id before it creates another one.
    /// </summary>
    public static async Task<CreatedNode> CreateAsync(
        CoordinationClient client, string directory, string kind, ReadOnlyMemory<byte> data, CancellationToken ct)
    {
        string mark = $"_c_{Guid.NewGuid():N}-";
        try
        {
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    return await client.CreateOwnAsync(Join(directory, mark + kind), data, CreateMode.EphemeralSequential, ct)
                        .ConfigureAwait(false);
                }
                catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode && attempt < Attempts)
                {
                    await EnsureAsync(client, directory, ct).ConfigureAwait(false);
                }
                catch (ConnectionLossException)
                {
                    if (await FindAsync(client, directory, mark, ct).ConfigureAwait(false) is CreatedNode made)
                    {
                        return made;
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The server may still execute the request: delete the znode in the background.
            _ = AbandonAsync(client, directory, mark);
            throw;
        }
    }

    /// <summary>
    /// Creates a znode and its missing ancestors. If it exists already, from this call or from another client, that is fine.
    /// </summary>
    public static async Task SetAsync(CoordinationClient client, string path, CreateMode mode, CancellationToken ct)
    {
        int slash = path.LastIndexOf('/');
        while (true)
        {
            try
            {
                await client.CreateOwnAsync(path, default, mode, ct).ConfigureAwait(false);
                return;
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NodeExists)
            {
                return;
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode && slash > 0)
            {
                await EnsureAsync(client, path[..slash], ct).ConfigureAwait(false);
            }
            catch (ConnectionLossException)
            {
                // The next attempt finds the znode or creates it.
            }
        }
    }

    /// <summary>
    /// Creates a parent znode and its missing ancestors as containers, which the server deletes some time after their last child.
    /// </summary>
    /// <exception cref="CoordinationException">
    /// The znode cannot be created; <see cref="ErrorCode.NoNode"/> if the client's chroot is missing.
    /// </exception>
    public static async Task EnsureAsync(CoordinationClient client, string directory, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                for (int slash = directory.IndexOf('/', 1); slash >= 0; slash = directory.IndexOf('/', slash + 1))
                {
                    await MakeAsync(directory[..slash]).ConfigureAwait(false);
                }
                await MakeAsync(directory).ConfigureAwait(false);
                return;
            }
            catch (CoordinationException e) when (e.ErrorCode is ErrorCode.NoNode or ErrorCode.ConnectionLoss && attempt < Attempts)
            {
                // The server may have deleted the new parent again.
            }
        }

        async Task MakeAsync(string path)
        {
            try
            {
                if (path.Length > 1 && await client.ExistsAsync(path, ct).ConfigureAwait(false) is null)
                {
                    await client.CreateOwnAsync(path, default, CreateMode.Container, ct).ConfigureAwait(false);
                }
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NodeExists)
            {
                // Another client was first.
            }
        }
    }

    /// <summary>
    /// Deletes a znode, and tries again after lost connections until it is certainly gone: deleted here, or with its session.
    /// </summary>
    /// <param name="client">The client that created it.</param>
    /// <param name="path">The path of the znode.</param>
    /// <param name="sessionId">The session of the znode, if others may create one with the same name; otherwise 0.</param>
    public static async Task DeleteAsync(CoordinationClient client, string path, long sessionId = 0)
    {
        while (true)
        {
            try
            {
                await client.DeleteOwnAsync(path, sessionId).ConfigureAwait(false);
                return;
            }
            catch (ConnectionLossException)
            {
                // Try again: deleting a deleted znode does no harm.
            }
            catch (Exception e)
                when (e is CoordinationException { ErrorCode: ErrorCode.NoNode } or SessionExpiredException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Waits until a watch fires, or until the session that owns this client's znode ends. In both cases the caller must read everything
    /// again.
    /// </summary>
    /// <param name="changed">The watch.</param>
    /// <param name="sessionRenewed">The value of <see cref="CoordinationClient.SessionRenewed"/> from before the last read.</param>
    /// <param name="ct">Cancels the wait.</param>
    public static async Task WaitAsync(Task changed, Task sessionRenewed, CancellationToken ct) =>
        await (await Task.WhenAny(changed, sessionRenewed).WaitAsync(ct).ConfigureAwait(false)).ConfigureAwait(false);

    public static string Join(string directory, string name) => directory == "/" ? "/" + name : $"{directory}/{name}";

    private static async Task<CreatedNode?> FindAsync(CoordinationClient client, string directory, string mark, CancellationToken ct)
    {
        // The server of the new connection may not have applied the request yet.
        await client.SyncAsync(directory, ct).ConfigureAwait(false);
        try
        {
            NodeChildren children = await client.GetChildrenAsync(directory, ct).ConfigureAwait(false);
            string? name = children.Children.FirstOrDefault(c => c.StartsWith(mark, StringComparison.Ordinal));
            return name is not null && await client.ExistsAsync(Join(directory, name), ct).ConfigureAwait(false) is Stat stat
                ? new CreatedNode(Join(directory, name), stat)
                : null;
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
        {
            return null;
        }
    }

    private static async Task AbandonAsync(CoordinationClient client, string directory, string mark)
    {
        try
        {
            if (await FindAsync(client, directory, mark, CancellationToken.None).ConfigureAwait(false) is CreatedNode made)
            {
                await DeleteAsync(client, made.Path).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is CoordinationException or ObjectDisposedException)
        {
            // The znode is deleted with its session, too.
        }
    }
}
