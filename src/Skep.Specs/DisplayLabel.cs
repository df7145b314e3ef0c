namespace Skep.Specs;

/// <summary>The kinds of displays, and the engine labels in which a node advertises that it supports them.</summary>
public static class DisplayLabel
{
    /// <summary>Windows appear on the viewer's screen, and close when the viewer disconnects.</summary>
    public const string Window = "window";

    /// <summary>Each task has its own X server, which viewers see in a browser. Its programs keep running without a viewer.</summary>
    public const string Browser = "browser";

    /// <summary>The engine label of a node whose tasks can have a display; its value is <see cref="Window"/>.</summary>
    public const string OfNode = "skep.gui";

    /// <summary>The engine label of a node that has the X server for <see cref="Browser"/>; its value is "yes".</summary>
    public const string OfBrowserNode = "skep.gui.browser";

    /// <summary>The engine label of a node that supports viewers with high latency; its value is "yes".</summary>
    public const string OfFarNode = "skep.gui.far";

    /// <summary>The constraint that selects the nodes that support a kind of display.</summary>
    public static string ConstraintFor(string kind) =>
        kind == Browser ? $"engine.labels.{OfBrowserNode}==yes" : $"engine.labels.{OfNode}=={Window}";
}
