using System.Globalization;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Identity;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Manager.Membership;
using Skep.Node.Addresses;
using Skep.Node.Forwarding;
using Skep.Store.Members;

namespace Skep.Node.Managers;

/// <summary>
/// Keeps this manager in the Raft group under its current address. It sends a join request when it is new, when its address changes, and
/// when it hears no leader. Any manager forwards the request to the leader. It retries until a leader replicates to it.
/// </summary>
internal sealed partial class GroupJoining(
    GroupMembers members,
    NodeIdentitySource identity,
    OwnAddress own,
    Func<string> pickManager,
    LeaderWatch watch,
    TimeProvider time,
    ILogger<GroupJoining> logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    // Longer than any election takes while there is a quorum.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(5);

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            await UntilJoinIsNeededAsync(ct);
            await RetryJoinAsync(ct);
        }
    }

    /// <summary>
    /// Picks the manager for the next attempt: round robin over the known ones and this one, which forwards to the leader. If it knows a
    /// leader, it gets every second attempt, because the others may have moved.
    /// </summary>
    public static string Pick(IReadOnlyList<string> others, string self, bool hearsLeader, int turn) =>
        hearsLeader && turn % 2 == 0 ? self
        : (hearsLeader ? turn / 2 : turn) % (others.Count + 1) is var i && i < others.Count ? others[i]
        : self;

    // A manager that was removed while offline is still a member in its own log, but no leader contacts it. If there is no leader at all,
    // its request gets no response.
    private async Task UntilJoinIsNeededAsync(CancellationToken ct)
    {
        while (IsIn(members.View))
        {
            await UntilMovedAsync(token => members.WaitForAsync(v => !IsIn(v) || v.LeaderId == 0, token), ct);
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
            timeout.CancelAfter(MaxSilence);
            try
            {
                await members.WaitForAsync(v => !IsIn(v) || v.LeaderId != 0, timeout.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>Waits for a condition, or until this manager's address changes.</summary>
    private async Task UntilMovedAsync(Func<CancellationToken, Task> wait, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, own.Moved);
        try
        {
            await wait(either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // The caller checks again.
        }
    }

    private async Task RetryJoinAsync(CancellationToken ct)
    {
        TimeSpan pause = FirstPause;
        string lastReason = "";
        while (!IsHeard(members.View))
        {
            try
            {
                await SendJoinAsync(ct);
                await UntilHeardAsync(ct);
                return;
            }
            catch (Exception e) when (!ct.IsCancellationRequested && e is not ObjectDisposedException)
            {
                string error = e is RpcException { Status.Detail: [_, ..] detail } ? detail : e.Message;
                if (RemovedNode.IsRefusal(error))
                {
                    watch.NoteRemoval(identity.Current.NodeId);
                }

                // The last manager's error does not explain why there is no leader.
                string reason = IsVoterWithoutLeader(members.View) ? watch.WhyNoLeader() : error;
                if (reason != lastReason)
                {
                    lastReason = reason;
                    LogNotYet(logger, reason);
                }
            }
            await Task.Delay(pause, time, ct);
            pause = Backoff.Next(pause, MaxPause);
        }
    }

    private bool IsIn(MembersView view) => view.Find(view.SelfId)?.Address == own.Current;

    private static bool IsVoterWithoutLeader(MembersView view) => view.LeaderId == 0 && view.Voters.Any(v => v.Id == view.SelfId);

    private bool IsHeard(MembersView view) => IsIn(view) && view.LeaderId != 0;

    private async Task UntilHeardAsync(CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(CallTimeout);
        try
        {
            await members.WaitForAsync(IsHeard, timeout.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new TimeoutException("the leader added this manager but has not contacted it yet");
        }
    }

    private async Task SendJoinAsync(CancellationToken ct)
    {
        using Grpc.Net.Client.GrpcChannel channel = ManagerChannel.As(identity, pickManager());
        Metadata headers = SkepMark.NewHeaders();
        headers.Add(RaftMembershipService.MemberIdHeader, members.View.SelfId.ToString("x", CultureInfo.InvariantCulture));
        var options = new CallOptions(headers, TimeProvider.System.GetUtcNow().Add(CallTimeout).UtcDateTime, ct);
        await new RaftMembership.RaftMembershipClient(channel).JoinAsync(new JoinRequest { Addr = own.Current }, options);
    }

    [LoggerMessage(
        EventId = 2211, Level = LogLevel.Warning, Message = "This manager is not participating in Raft: {Reason}; retrying")]
    private static partial void LogNotYet(ILogger logger, string reason);
}
