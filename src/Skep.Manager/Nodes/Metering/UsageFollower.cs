using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Tls;
using Skep.Manager.Loops;
using Skep.Store.Members;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>Copies each of the leader's samples into this manager's history.</summary>
internal sealed partial class UsageFollower(
    SharedHistory history, GroupMembers members, NodeIdentitySource identity, TimeProvider time, ILogger logger) : ManagerLoop(time, logger)
{
    private const long PeriodMs = UsageLimits.PeriodSeconds * 1000;

    protected override async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            MembersView view = await members.WaitForAsync(static v => v.LeaderId != v.SelfId && v.Find(v.LeaderId) is not null, ct);
            using GrpcChannel channel = ManagerChannel.As(identity, members.AddressOf(view.Find(view.LeaderId)!));
            try
            {
                do
                {
                    // The leader samples in the middle of each period.
                    long untilNext = PeriodMs - (Time.GetUtcNow().ToUnixTimeMilliseconds() % PeriodMs);
                    await Task.Delay(TimeSpan.FromMilliseconds(untilNext), Time, ct);
                    history.Add(await new Usage.UsageClient(channel)
                        .SamplesAsync(new(), deadline: DateTime.UtcNow.AddMilliseconds(PeriodMs / 2), cancellationToken: ct));
                }
                while (members.View.Term == view.Term);
            }
            catch (RpcException e)
            {
                ct.ThrowIfCancellationRequested();
                LogMissed(Logger, e.Status.Detail);
            }
        }
    }

    [LoggerMessage(EventId = 1403, Level = LogLevel.Debug, Message = "The usage history misses a sample of the leader: {Reason}")]
    private static partial void LogMissed(ILogger logger, string reason);
}
