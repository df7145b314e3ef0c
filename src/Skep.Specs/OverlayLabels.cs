namespace Skep.Specs;

/// <summary>The labels that tie an engine's own objects to overlay networks.</summary>
public static class OverlayLabels
{
    /// <summary>On the bridge that carries a network.</summary>
    public const string NetworkId = "io.skep.network.id";

    /// <inheritdoc cref="NetworkId"/>
    public const string NetworkName = "io.skep.network.name";

    /// <summary>On a container that is not a task. Its attachments have the value in place of its ID.</summary>
    public const string Attachment = "io.skep.attachment";
}
