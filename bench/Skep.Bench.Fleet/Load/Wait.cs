using Grpc.Core;
using Skep.Bench.Shared;

namespace Skep.Bench.Fleet.Load;

internal static class Wait
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Waits for something that this process knows.</summary>
    public static Task UntilAsync(string what, Func<bool> isSo, CancellationToken ct) =>
        Machine.UntilAsync(what, Timeout, TimeSpan.FromMilliseconds(10), () => Task.FromResult(isSo()), ct);

    /// <summary>Waits for something that costs the managers an answer, and so asks less often. It outlasts elections.</summary>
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
