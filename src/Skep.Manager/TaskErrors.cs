namespace Skep.Manager;

/// <summary>Classifies the errors that agents report for tasks. Pure.</summary>
internal static class TaskErrors
{
    // Texts in errors of engines and registries about images that cannot be pulled.
    private static readonly string[] ImageErrors =
    [
        "no such image",
        "pull access denied",
        "manifest unknown",
        "manifest for",
        "repository does not exist",
        "image not found",
        "pulling image",
        "pull image",
        "unauthorized: authentication required", "not found: manifest", "invalid reference format",
    ];

    /// <summary>Whether a task's error says that the kernel killed it for lack of memory.</summary>
    public static bool IsOutOfMemory(string error) =>
        error.StartsWith("task: non-zero exit", StringComparison.Ordinal) && error.Contains("): out of memory", StringComparison.Ordinal);

    public static bool IsUnhealthy(string error) => error.Contains("unhealthy container", StringComparison.Ordinal);

    // If an engine cannot start the task, it fails in the state STARTING. A program that has already ended has an exit code, and one that
    // was found unhealthy has run.
    public static bool NeverStarted(Docker.Swarmkit.V1.TaskStatus status) =>
        status.Message == "starting"
        && !status.Err.StartsWith("task: non-zero exit", StringComparison.Ordinal)
        && !IsUnhealthy(status.Err);

    public static bool IsAboutImage(string text) => ImageErrors.Any(w => text.Contains(w, StringComparison.OrdinalIgnoreCase));
}
