using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>Transfers all of one manager's leaderships: of the managers' group and of the service groups.</summary>
public static class LeadershipTransfer
{
    /// <summary>
    /// Transfers every leadership to one member, and returns when it leads the managers. Service groups go first. A failed transfer of one
    /// blocks nothing: <see cref="ServiceGroupMembers"/> retries it once the target leads the managers.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The target did not become the managers' leader; the message gives the reason.
    /// </exception>
    public static async Task RunAsync(GroupMembers managers, IEnumerable<ServiceGroup> services, ulong to, CancellationToken ct)
    {
        foreach (GroupMembers service in services.Select(static s => s.Members))
        {
            try
            {
                if (service.View is { IsLeading: true } view && view.Find(to)?.Kind == MemberKind.Voter)
                {
                    await service.TransferAsync(to, ct);
                }
            }
            catch (InvalidOperationException)
            {
                // Continue with the next group.
            }
        }
        await managers.TransferAsync(to, ct);
    }
}
