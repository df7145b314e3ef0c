using System.Diagnostics.CodeAnalysis;
using System.Text;
using Skep.Jute;

namespace Skep.Coordination.Client.Recipes;

/// <summary>
/// Executes transactions exactly once, even if connections are lost. Each transaction also writes a unique number into an ephemeral znode
/// of this session. If the response is lost, that znode shows whether the transaction was executed.
/// </summary>
/// <param name="directory">The path below which the ephemeral znode is created.</param>
[SuppressMessage("Reliability", "CA1001", Justification = "A semaphore without a wait handle needs no disposal.")]
internal sealed class OutcomeMarker(CoordinationClient client, string directory)
{
    private readonly SemaphoreSlim _one = new(1);
    private string? _path;

    /// <exception cref="MultiException">The transaction was not executed.</exception>
    public async Task DoAsync(Func<Transaction> make, CancellationToken ct)
    {
        await _one.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            _path ??= (await OwnNode.CreateAsync(client, directory, "session-", default, ct).ConfigureAwait(false)).Path;
            byte[] mark = Encoding.ASCII.GetBytes($"{Guid.NewGuid():N}");
            while (true)
            {
                try
                {
                    // Cannot be canceled: the caller would not know whether the transaction was executed.
                    await client.DoAllAsync(make().SetData(_path, mark), isForAnySession: true, CancellationToken.None)
                        .ConfigureAwait(false);
                    return;
                }
                catch (MultiException e) when (e.ErrorCode == ErrorCode.NoNode && e.Path == _path)
                {
                    // Nothing was executed: the znode was deleted with an earlier session.
                    _path = (await OwnNode.CreateAsync(client, directory, "session-", default, ct).ConfigureAwait(false)).Path;
                }
                catch (ConnectionLossException)
                {
                    if (await IsThereAsync(_path, mark).ConfigureAwait(false))
                    {
                        return;
                    }
                }
            }
        }
        finally
        {
            _one.Release();
        }
    }

    private async Task<bool> IsThereAsync(string path, byte[] mark)
    {
        try
        {
            await client.SyncAsync(path, CancellationToken.None).ConfigureAwait(false);
            return (await client.GetDataAsync(path, CancellationToken.None).ConfigureAwait(false)).Data.Span.SequenceEqual(mark);
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
        {
            throw new SessionExpiredException(
                "the session expired before the response arrived; it is not known whether the request was executed", e);
        }
    }
}
