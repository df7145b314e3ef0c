namespace Skep.Node;

/// <summary>Watches the components of a node for fatal errors.</summary>
internal static class Failures
{
    /// <summary>Faults when the first of the tasks faults. Tasks that succeed or are canceled are ignored.</summary>
    public static Task First(IEnumerable<Task> tasks)
    {
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (Task task in tasks)
        {
            Forward(task, failure);
        }
        return failure.Task;
    }

    /// <summary>Faults <paramref name="failure"/> if the task faults.</summary>
    public static void Forward(Task task, TaskCompletionSource failure) => _ = task.ContinueWith(
        ended => failure.TrySetException(ended.Exception!.InnerExceptions),
        CancellationToken.None,
        TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);
}
