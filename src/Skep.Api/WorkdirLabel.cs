namespace Skep.Api;

/// <summary>
/// Marks a service whose process tasks start in their private directory, unless the spec names a working directory. Managers set it when
/// they create the service, so the services that an earlier version created keep starting in <c>/</c>. It is not a field of the process
/// spec, because nodes of an earlier version reject a field that they do not know.
/// </summary>
public static class WorkdirLabel
{
    /// <summary>The name of the label.</summary>
    public const string Name = "skep.workdir";

    /// <summary>Its value.</summary>
    public const string Private = "private";
}
