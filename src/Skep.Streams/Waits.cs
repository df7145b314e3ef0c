namespace Skep.Streams;

/// <summary>Every await in this project keeps its synchronization context, so that the simulation decides when each node runs.</summary>
internal static class Waits
{
    /// <summary>Awaits a task whose timeout or cancellation is expected, without throwing.</summary>
    public static System.Runtime.CompilerServices.ConfiguredTaskAwaitable Quietly(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
