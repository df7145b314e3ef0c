using Skep.Api;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Launching;
using Skep.Offers.Tasks;
using Skep.Specs;

namespace Skep.Offers.Core;

/// <summary>Validates a FrameworkInfo.</summary>
internal static class FrameworkRules
{
    public const int MaxRoles = 64;
    public const int LargestInfoBytes = 16 * 1024;

    // What Mesos can count in nanoseconds.
    private const double MaxTimeoutSeconds = 9.2e9;

    /// <summary>What is wrong; null if nothing is.</summary>
    public static string? Fault(Subscribe call)
    {
        FrameworkInfo info = call.FrameworkInfo;
        IReadOnlyList<string> roles = Framework.RolesOf(info);
        return info switch
        {
            _ when info.CalculateSize() > LargestInfoBytes => $"framework_info may have at most {LargestInfoBytes} bytes",
            _ when roles.Count > MaxRoles => $"a framework may have at most {MaxRoles} roles",
            { Id.Value.Length: > 0 } when MesosIds.Fault(info.Id.Value) is { } fault => fault,
            { HasRole: true } when info.Has(Capability.MultiRole) && info.Role != RolePaths.OfFrameworks =>
                "a framework with the capability MULTI_ROLE must set `roles`, not `role`",
            { Roles.Count: > 0 } when !info.Has(Capability.MultiRole) => "`roles` needs the capability MULTI_ROLE",
            _ when roles.Select(RolePaths.Fault).OfType<string>().FirstOrDefault() is { } fault => fault,
            _ when roles.Distinct().Count() < roles.Count => "`roles` lists a role twice",
            _ when call.SuppressedRoles.Except(roles).FirstOrDefault() is { } other =>
                $"the suppressed role '{UserText.Short(other)}' is not among the framework's roles",
            { FailoverTimeout: not (>= 0 and <= MaxTimeoutSeconds) } =>
                $"failover_timeout is {info.FailoverTimeout}: expected 0 to {MaxTimeoutSeconds:0} seconds",
            _ => null,
        };
    }
}
