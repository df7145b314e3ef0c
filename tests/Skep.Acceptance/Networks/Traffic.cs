using System.Net;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>Constant TCP and UDP load on several paths.</summary>
internal sealed class Traffic(params (NetworkStack From, IPAddress Address, int Port)[] paths) : IAsyncDisposable
{
    private readonly ConstantLoad[] _loads =
        [.. from path in paths from type in Reachability.Protocols select new ConstantLoad(path.From, path.Address, path.Port, type)];

    /// <summary>Waits for more responses on every path, and asserts that no request has failed since the start.</summary>
    public Task ContinuesAsync()
    {
        int[] before = [.. _loads.Select(static load => load.Responses)];
        return Wait.Until("every client receives more responses", () =>
        {
            string failures = string.Join('\n', _loads.SelectMany(static load => load.Failures));
            Assert.True(failures.Length == 0, failures);
            return _loads.Zip(before).All(static pair => pair.First.Responses >= pair.Second + 10);
        });
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_loads.Select(static load => load.DisposeAsync().AsTask()));
}
