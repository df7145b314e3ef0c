using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Manager.Roles;

/// <summary>Transfers all that one manager leads: the managers' group and those of the services.</summary>
public static class LeadershipTransfer
{
    /// <summary>
    /// Transfers every leadership to one member; returns when it leads the managers. The services' groups go first. One that cannot go
    /// keeps nothing back: <see cref="ServiceGroupMembers"/> transfers it once the other leads the managers.
    /// </summary>
    /// <exception cref="InvalidOperationException">The other does not lead the managers; the message says why.</exception>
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
                // The next one may go.
            }
        }
        await managers.TransferAsync(to, ct);
    }
}
