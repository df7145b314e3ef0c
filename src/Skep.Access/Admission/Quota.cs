namespace Skep.Access.Admission;

/// <summary>Limits concurrent operations, per key and in total.</summary>
/// <param name="what">What is counted, for the refusal.</param>
/// <param name="maxPerKey">The bound for one holder.</param>
/// <param name="max">The bound for all.</param>
public sealed class Quota(string what, int maxPerKey, int max)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _open = [];
    private int _total;

    /// <summary>Takes a place until the result is disposed of.</summary>
    /// <exception cref="Grpc.Core.RpcException">There is none.</exception>
    public IDisposable Take(string holder)
    {
        lock (_gate)
        {
            int open = _open.GetValueOrDefault(holder);
            if (open >= maxPerKey || _total >= max)
            {
                throw Refusal.TooMuch(
                    $"too many {what} are in progress (the limit is {maxPerKey} for {holder}, and {max} in total): try again");
            }
            _open[holder] = open + 1;
            _total++;
            return new Place(this, holder);
        }
    }

    private void Release(string holder)
    {
        lock (_gate)
        {
            _total--;
            if (--_open[holder] == 0)
            {
                _open.Remove(holder);
            }
        }
    }

    private sealed class Place(Quota quota, string holder) : IDisposable
    {
        public void Dispose() => quota.Release(holder);
    }
}
