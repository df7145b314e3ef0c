using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Services;

/// <summary><c>--gui</c>: the service's programs have windows, which <c>swarmctl gui attach</c> shows.</summary>
internal static class GuiFlag
{
    public static readonly Option<string> Gui = CommonFlags.Text(
        "--gui",
        "the tasks have windows, which swarmctl gui attach shows: window (on the viewer's screen; programs end when the viewer leaves) or "
        + "browser (in a browser; programs go on)");

    public static void Merge(Session s, ServiceSpec spec)
    {
        if (s.Has(Gui))
        {
            Apply(spec, Choice.Of(s, Gui, DisplayLabel.Window, DisplayLabel.Browser));
        }
    }

    /// <summary>Gives the tasks a display, and keeps them on nodes that have one.</summary>
    public static void Apply(ServiceSpec spec, string kind)
    {
        spec.Annotations.Labels[DisplayLabel.OfService] = kind;
        spec.Task.Placement ??= new();
        string constraint = DisplayLabel.ConstraintFor(kind);
        if (!spec.Task.Placement.Constraints.Contains(constraint))
        {
            spec.Task.Placement.Constraints.Add(constraint);
        }
    }
}
