using System.Text.RegularExpressions;

namespace Swarmctl.Nodes.Adding;

/// <summary>The outcome of adding a machine.</summary>
internal enum MachineOutcome
{
    /// <summary>It is being added, or is queued.</summary>
    Open,

    /// <summary>It has joined and is ready.</summary>
    Added,

    /// <summary>It was in the cluster before, and is ready.</summary>
    Present,

    /// <summary>It could not be added.</summary>
    Failed,
}

/// <summary>A machine to add, with its progress.</summary>
/// <param name="address">As the user named it.</param>
/// <param name="changed">Called after each change.</param>
internal sealed partial class AddedMachine(string address, Action<AddedMachine> changed)
{
    public string Address => address;

    /// <summary>The current step, or the result.</summary>
    public string Text { get; private set; } = "queued";

    public MachineOutcome Outcome { get; private set; }

    /// <summary>Its node, once that is known.</summary>
    public string NodeId { get; set; } = "";

    /// <summary>The upload progress, shown on a terminal.</summary>
    public int PercentSent { get; set; }

    /// <summary>Reports the next step.</summary>
    public void Report(string text) => End(MachineOutcome.Open, text);

    /// <summary>Reports the result.</summary>
    public void End(MachineOutcome outcome, string text)
    {
        // The text may quote the machine, and ends up in logs.
        (Outcome, Text) = (outcome, JoinToken().Replace(text, "SWMTKN-…"));
        changed(this);
    }

    [GeneratedRegex("SWMTKN-[0-9]+-[0-9a-z-]+")]
    private static partial Regex JoinToken();
}
