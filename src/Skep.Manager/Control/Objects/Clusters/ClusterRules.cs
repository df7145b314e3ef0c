using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Identity.Certificates;
using Skep.Manager.Certificates;
using Skep.Specs.Validation;

namespace Skep.Manager.Control;

/// <summary>Validates cluster specs (source: moby/swarmkit manager/controlapi/cluster.go).</summary>
internal static class ClusterRules
{
    // With a shorter period, the nodes would call the managers all the time.
    private const long MinHeartbeatNanoseconds = 100_000_000;

    /// <summary>Checks a spec without looking at other objects.</summary>
    public static void Check(ClusterSpec? spec)
    {
        if (spec is null)
        {
            throw Refusal.Invalid();
        }
        long minExpiry = CertificateProfile.MinExpiry.Ticks * TimeSpan.NanosecondsPerTick;
        if (Nanoseconds(spec.CaConfig?.NodeCertExpiry, "ClusterSpec: node certificate expiry") < minExpiry)
        {
            throw Refusal.Invalid($"minimum certificate expiry time is: {GoDuration.Format(CertificateProfile.MinExpiry)}");
        }
#pragma warning disable CS0612 // old clients still write it
        foreach (AcceptancePolicy.Types.RoleAdmissionPolicy policy in spec.AcceptancePolicy?.Policies ?? [])
        {
            if (policy.Secret is { } secret && !string.Equals(secret.Alg, "bcrypt", StringComparison.OrdinalIgnoreCase))
            {
                throw Refusal.Invalid($"hashing algorithm is not supported: {secret.Alg}");
            }
        }
#pragma warning restore CS0612
        switch (Nanoseconds(spec.Dispatcher?.HeartbeatPeriod, "ClusterSpec: heartbeat period"))
        {
            case < 0:
                throw Refusal.Invalid("heartbeat time period cannot be a negative duration");
            case > 0 and < MinHeartbeatNanoseconds and var period:
                throw Refusal.Invalid(
                    $"heartbeat time period {GoDuration.Format(period)} is too short: it must be at least "
                    + $"{GoDuration.Format(MinHeartbeatNanoseconds)}");
        }
        if (SilenceTimeout.Fault(spec) is { } fault)
        {
            throw Refusal.Invalid(fault);
        }
        if (spec.Annotations?.Name != ClusterObject.Name)
        {
            throw Refusal.Invalid("modification of cluster name is not allowed");
        }
    }

    private static long? Nanoseconds(Google.Protobuf.WellKnownTypes.Duration? duration, string subject)
    {
        var errors = new SpecErrors();
        long? nanoseconds = errors.Nanoseconds(duration, "", subject);
        errors.ThrowFirst();
        return nanoseconds;
    }

    /// <summary>Rejects a spec that requests a CA that the managers cannot sign with.</summary>
    public static void CheckRoot(Cluster cluster, ClusterSpec wanted)
    {
        CAConfig config = wanted.CaConfig ?? new();
        if (!config.SigningCaKey.IsEmpty && config.SigningCaCert.IsEmpty)
        {
            throw Refusal.Invalid("if a signing CA key is provided, the signing CA cert must also be provided");
        }
        if (config.ExternalCas.Count > 0 && !config.ExternalCas.Equals(cluster.Spec?.CaConfig?.ExternalCas))
        {
            throw Refusal.Unimplemented(
                "external CAs are not supported yet: the managers sign node certificates with the cluster's own root CA");
        }
    }
}
