using Skep.Coordination.Client.Requests;
using Skep.Jute;

namespace Skep.Coordination.Client;

/// <summary>If the chroot is missing, so is every znode below it. These methods make the error say which of the two is missing.</summary>
public sealed partial class CoordinationClient
{
    // Once the chroot has been seen, the error NoNode can only refer to the znode.
    private volatile bool _isChrootSeen;

    private Task<T> SendAsync<T>(Request<T> request, CancellationToken ct, Action? atQueue = null)
    {
        Task<T> response = _session.SendAsync(request, ct, atQueue);
        return _chroot.Prefix.Length == 0 || _isChrootSeen ? response : NameMissingChrootAsync(request, response, ct);
    }

    private async Task<T> NameMissingChrootAsync<T>(Request<T> request, Task<T> response, CancellationToken ct)
    {
        try
        {
            T result = await response.ConfigureAwait(false);
            _isChrootSeen |= request.Op is OpCode.GetData or OpCode.GetChildren2 or OpCode.Create2 or OpCode.SetData
                && request.Path != ConfigPath;
            return result;
        }
        catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode)
        {
            if (await IsChrootMissingAsync(ct).ConfigureAwait(false))
            {
                throw new ChrootMissingException(_chroot.Prefix, e.Path, e);
            }
            throw;
        }
    }

    private async Task<bool> IsChrootMissingAsync(CancellationToken ct)
    {
        if (_chroot.Prefix.Length == 0 || _isChrootSeen)
        {
            return false;
        }
        _isChrootSeen = await ExistsAsync("/", ct).ConfigureAwait(false) is not null;
        return !_isChrootSeen;
    }
}
