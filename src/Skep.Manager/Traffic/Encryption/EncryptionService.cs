using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Health;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Encryption;

/// <summary>Turns the encryption of traffic between nodes on and off, and reports on it.</summary>
public sealed partial class EncryptionService(ClusterStore store, NodeHealthService health, TimeProvider time, ILogger logger)
    : TrafficEncryption.TrafficEncryptionBase
{
    /// <summary>How often the leader calls <see cref="StepAsync"/>.</summary>
    internal static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(500);

    public override Task<EncryptionStatus> Show(ShowEncryptionRequest request, ServerCallContext context) =>
        Task.FromResult(Report().Status());

    public override async Task<EncryptionStatus> Update(UpdateEncryptionRequest request, ServerCallContext context)
    {
        await store.WriteAsync(tx => StoredEncryption.Put(
            tx,
            FinalizedRelease.WhyNot(tx, Feature.TrafficEncryption, "encryption") is { } why
                ? throw Refusal.Precondition(why)
                : EncryptionRequests.Apply(request, new(tx), time.GetUtcNow())));
        return Report().Status();
    }

    internal IEnumerable<Problem> FindProblems() => Report().Problems();

    internal async Task StepAsync(CancellationToken ct)
    {
        if (store.Read(StoredEncryption.Find) is null)
        {
            return;
        }
        var facts = new EncryptionFacts(store.CaptureLists());
        EncryptionChanges changes = EncryptionSwitch.Plan(facts, time.GetUtcNow());
        await store.BatchAsync(changes.Peers, WritePeer, ct);
        if (changes.Settings is { } next)
        {
            await store.UpdateAsync(tx => Replace(tx, facts.Settings!, next), ct);
            if (next.Phase != facts.Settings!.Phase)
            {
                LogPhase(logger, next.Phase);
            }
        }
    }

    private static void WritePeer(WriteTransaction tx, (string NodeId, WireGuardPeer? Peer) change)
    {
        if (change.Peer is null)
        {
            StoredEncryption.Peers.Remove(tx, change.NodeId);
        }
        else
        {
            StoredEncryption.Peers.Put(tx, change.NodeId, change.Peer);
        }
    }

    // An administrator may have changed them since the plan.
    private static void Replace(WriteTransaction tx, EncryptionSettings planned, EncryptionSettings next)
    {
        if (planned.Equals(StoredEncryption.Find(tx)))
        {
            StoredEncryption.Put(tx, next);
        }
    }

    private EncryptionReport Report()
    {
        var findings =
            new Lazy<ILookup<string, string>>(() => health.NetworkFindings().ToLookup(static f => f.Node.Id, static f => f.Text));
        return new(new(store.CaptureLists()), nodeId => findings.Value[nodeId].FirstOrDefault());
    }

    [LoggerMessage(
        EventId = 7101, Level = LogLevel.Information, Message = "Encryption of traffic: all nodes are ready for the phase {Phase}")]
    private static partial void LogPhase(ILogger logger, EncryptionPhase phase);
}
