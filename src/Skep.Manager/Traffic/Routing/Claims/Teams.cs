using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Compares services by who can change them. Anyone can put a stack's label on a service, but a user whose role is bound to a label must
/// keep that label on it.
/// </summary>
internal sealed class Teams(IEnumerable<StoredAccount> accounts)
{
    private readonly HashSet<string> _labels =
    [
        .. accounts.SelectMany(static a => a.Person?.Grants ?? [])
            .Where(static g => g is { Role: >= Grant.Types.Role.Operator, Label.Length: > 0 }).Select(static g => g.Label),
    ];

    public static Teams Of(IStoreLists view) => new(SharedKinds.Accounts.All(view).Select(static a => a.Value));

    /// <summary>Whether every user who can change <paramref name="other"/> can also change <paramref name="service"/>.</summary>
    public bool Trusts(Service service, Service other) => _labels.Count == 0 || other.Spec.Annotations.Labels.All(label =>
        service.Spec.Annotations.Labels.GetValueOrDefault(label.Key) == label.Value || !_labels.Contains($"{label.Key}={label.Value}"));

    public bool IsSameAs(Teams other) => _labels.SetEquals(other._labels);
}
