using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>Tells the leader which API tokens this manager accepts, each at most once an hour.</summary>
internal sealed class TokenUses(Func<CallInvoker> calls, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Period = TimeSpan.FromHours(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // The hashes of the tokens that were reported in this period.
    private readonly HashSet<string> _reported = [];
    private long _periodStart = time.GetTimestamp();

    /// <summary>Notes a secret that was authenticated. The caller's request neither waits for the leader nor fails with it.</summary>
    public void Note(string secret)
    {
        if (!secret.StartsWith(StoredTokens.Prefix, StringComparison.Ordinal))
        {
            return;
        }
        string hash = Tokens.Hash(secret);
        bool isFirst;
        lock (_reported)
        {
            if (time.GetElapsedTime(_periodStart) >= Period)
            {
                _reported.Clear();
                _periodStart = time.GetTimestamp();
            }
            isFirst = _reported.Add(hash);
        }
        if (isFirst)
        {
            _ = ReportAsync(hash);
        }
    }

    private async Task ReportAsync(string hash)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            await new ApiTokens.ApiTokensClient(calls()).RecordUseAsync(new() { Hash = hash }, cancellationToken: timeout.Token);
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            logger.TokenUseNotStored(e.Message);
        }
    }
}
