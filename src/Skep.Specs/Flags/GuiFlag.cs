using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Specs.Flags;

/// <summary><c>--gui</c>: the service runs GUI applications, which <c>swarmctl gui attach</c> shows.</summary>
public static class GuiFlag
{
    internal static readonly Flag Gui = Flag.Text(
        "--gui",
        "run GUI applications, shown by swarmctl gui attach: window (on your display; they exit when you detach) or browser (in a "
        + "browser; they keep running)").OneOf(DisplayLabel.Window, DisplayLabel.Browser);

    internal static void Merge(GivenFlags flags, ServiceSpec spec)
    {
        if (flags.Has(Gui))
        {
            Apply(spec, flags.Choice(Gui));
        }
    }

    /// <summary>Gives the tasks a display, and keeps them on nodes that have one.</summary>
    public static void Apply(ServiceSpec spec, string kind)
    {
        spec.Annotations.Labels[SkepLabels.Gui.Name] = kind;
        spec.Task.Placement ??= new();
        string constraint = DisplayLabel.ConstraintFor(kind);
        if (!spec.Task.Placement.Constraints.Contains(constraint))
        {
            spec.Task.Placement.Constraints.Add(constraint);
        }
    }
}
