using Grpc.Core;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet.Load;

internal static class Wait
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Waits for a local condition.</summary>
    public static Task UntilAsync(string what, Func<bool> isSo, CancellationToken ct) =>
        Machine.UntilAsync(what, Timeout, TimeSpan.FromMilliseconds(10), () => Task.FromResult(isSo()), ct);

    /// <summary>Waits for a condition that requires a manager request, so it polls less often. Tolerates elections.</summary>
    public static Task UntilAnsweredAsync(string what, Func<Task<bool>> isSo, CancellationToken ct) =>
        Machine.UntilAsync(what, Timeout, TimeSpan.FromMilliseconds(250), async () =>
        {
            try
            {
                return await isSo();
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                return false;
            }
        }, ct);
}
