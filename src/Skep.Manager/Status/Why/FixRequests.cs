using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Builds a fix: a request to the control API, and the swarmctl line that does the same. Pure.</summary>
internal static class FixRequests
{
    /// <summary>Gives a service another spec, as these flags of <c>swarmctl service update</c> do.</summary>
    public static Fix Update(Service service, ServiceSpec spec, string title, string effect, params IEnumerable<string> flags) => new()
    {
        Title = title,
        Effect = effect,
        Command = Line(["service", "update", service.Spec.Annotations.Name, .. flags]),
        UpdateService = new() { ServiceId = service.Id, ServiceVersion = service.Meta.Version, Spec = spec },
    };

    /// <summary>Gives a service its previous spec.</summary>
    public static Fix RollBack(Service service, string effect)
    {
        Fix fix = Update(service, service.Spec, "Roll back the update", effect, "--rollback");
        fix.UpdateService.Rollback = UpdateServiceRequest.Types.Rollback.Previous;
        return fix;
    }

    /// <summary>Gives a service the spec of one of its revisions.</summary>
    public static Fix Restore(Service service, ServiceSpec spec, Revision revision)
    {
        string how = revision.State == Revision.Types.State.Healthy ? ", which was healthy" : "";
        Fix fix = Update(service, spec, $"Roll back to revision {revision.Number}", $"Deploys the spec of that revision{how}.");
        fix.Command = Line(["service", "rollback", service.Spec.Annotations.Name, "--to", $"{revision.Number}"]);
        fix.Revision = revision.Number;
        return fix;
    }

    /// <summary>Activates a node.</summary>
    /// <param name="active">The node with its new spec.</param>
    /// <param name="name">A name that identifies this node uniquely to swarmctl.</param>
    /// <param name="effect">What the change would do.</param>
    public static Fix Activate(Node active, string name, string effect) => new()
    {
        Title = $"Activate {name}",
        Effect = effect,
        Command = Line(["node", "activate", name]),
        UpdateNode = new() { NodeId = active.Id, NodeVersion = active.Meta.Version, Spec = active.Spec },
    };

    /// <summary>Whether a word needs no quoting in a shell.</summary>
    public static bool IsPlain(string word) => word.Length > 0 && word.All(static c => char.IsAsciiLetterOrDigit(c) || "-_.".Contains(c));

    private static string Line(string[] words) =>
        "swarmctl " + string.Join(' ', words.Select(static w => IsPlain(w) ? w : $"'{w.Replace("'", @"'\''", StringComparison.Ordinal)}'"));
}
