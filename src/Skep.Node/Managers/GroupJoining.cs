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
using Skep.Store.Members;

namespace Skep.Node.Managers;

/// <summary>
/// Sees to it that this manager is in the group, under the address where it is reached now: a joiner asks to be taken in, one that
/// moved says so, one that hears no leader asks whether it is still wanted. It asks any manager it knows, which hands the call on to
/// the leader, until a leader tells it what the group agrees on.
/// </summary>
internal sealed partial class GroupJoining(
    GroupMembers members,
    NodeIdentitySource identity,
    OwnAddress own,
    Func<string> pickManager,
    Func<string> whyNoLeader,
    TimeProvider time,
    ILogger<GroupJoining> logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    // Longer than any election takes where a majority is up.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(5);

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            await UntilAmissAsync(ct);
            await AskUntilInAsync(ct);
        }
    }

    /// <summary>
    /// Which manager to ask, at each turn another: round those that are known, and this one itself, which hands the call on to
    /// the leader. Where it hears one it is asked each other time, since the others may have moved.
    /// </summary>
    public static string Pick(IReadOnlyList<string> others, string self, bool hearsLeader, int turn) =>
        hearsLeader && turn % 2 == 0 ? self
        : (hearsLeader ? turn / 2 : turn) % (others.Count + 1) is var i && i < others.Count ? others[i]
        : self;

    // One that was taken out while it was off still finds itself in its own log, but no leader tells it anything. Where there is none,
    // nobody answers what it asks.
    private async Task UntilAmissAsync(CancellationToken ct)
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

    /// <summary>Waits for something, or until this manager has another address.</summary>
    private async Task UntilMovedAsync(Func<CancellationToken, Task> wait, CancellationToken ct)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, own.Moved);
        try
        {
            await wait(either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // Whoever waits looks again.
        }
    }

    private async Task AskUntilInAsync(CancellationToken ct)
    {
        TimeSpan pause = FirstPause;
        string lastReason = "";
        while (!IsHeard(members.View))
        {
            try
            {
                await AskAsync(ct);
                await UntilHeardAsync(ct);
                return;
            }
            catch (Exception e) when (!ct.IsCancellationRequested && e is not ObjectDisposedException)
            {
                string reason = IsVoterWithoutLeader(members.View) ? whyNoLeader() : e is RpcException rpc ? rpc.Status.Detail : e.Message;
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

    // What keeps it from one is not what the manager says that was asked last.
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
            throw new TimeoutException("the leader took this manager in and has not sent it anything yet");
        }
    }

    private async Task AskAsync(CancellationToken ct)
    {
        using Grpc.Net.Client.GrpcChannel channel = ManagerChannel.As(identity, pickManager());
        Metadata headers = SkepMark.NewHeaders();
        headers.Add(RaftMembershipService.MemberIdHeader, members.View.SelfId.ToString("x", CultureInfo.InvariantCulture));
        var options = new CallOptions(headers, TimeProvider.System.GetUtcNow().Add(CallTimeout).UtcDateTime, ct);
        await new RaftMembership.RaftMembershipClient(channel).JoinAsync(new JoinRequest { Addr = own.Current }, options);
    }

    [LoggerMessage(
        EventId = 2211, Level = LogLevel.Warning, Message = "This manager takes no part with the others: {Reason}; it goes on trying")]
    private static partial void LogNotYet(ILogger logger, string reason);
}
