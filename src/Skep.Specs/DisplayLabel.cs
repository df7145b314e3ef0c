namespace Skep.Specs;

/// <summary>
/// How a service says that its programs have windows, and how a node says that it can show them. SwarmKit's messages have no field for
/// either.
/// </summary>
public static class DisplayLabel
{
    /// <summary>The label of a service whose tasks have a display; its value is <see cref="Window"/> or <see cref="Browser"/>.</summary>
    public const string OfService = "skep.gui";

    /// <summary>The windows appear on the screen of the user who looks, and close when that user leaves.</summary>
    public const string Window = "window";

    /// <summary>
    /// The tasks have an X server of their own, which viewers see in a browser. The programs go on without a viewer.
    /// </summary>
    public const string Browser = "browser";

    /// <summary>The label of a service that a command started for one user, and removes when the program ends.</summary>
    public const string OfRun = "skep.gui.run";

    /// <summary>The engine label of a node whose tasks can have a display; its value is <see cref="Window"/>.</summary>
    public const string OfNode = "skep.gui";

    /// <summary>The engine label of a node that has the program for displays of kind <see cref="Browser"/>; its value is "yes".</summary>
    public const string OfBrowserNode = "skep.gui.browser";

    /// <summary>The engine label of a node that speeds windows up for viewers far away; its value is "yes".</summary>
    public const string OfFarNode = "skep.gui.far";

    /// <summary>The constraint that keeps a service with displays of a kind on the nodes that have them.</summary>
    public static string ConstraintFor(string kind) =>
        kind == Browser ? $"engine.labels.{OfBrowserNode}==yes" : $"engine.labels.{OfNode}=={Window}";
}
