using Skep.Agent.Displays;

namespace Skep.Agent.Executors;

/// <summary>Delays a task's start until its display accepts connections.</summary>
internal static class DisplayStart
{
    /// <exception cref="TaskRejectedException">The display does not start.</exception>
    public static async Task WaitAsync(TaskDisplay? display, CancellationToken ct)
    {
        try
        {
            await (display?.ReadyAsync(ct) ?? Task.CompletedTask);
        }
        catch (IOException e)
        {
            throw new TaskRejectedException(e.Message, e);
        }
    }
}
