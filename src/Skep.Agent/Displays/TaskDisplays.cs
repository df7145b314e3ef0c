using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Displays;

/// <summary>The displays of this node's tasks.</summary>
/// <param name="directory">Where each display has a directory, named by its task. Only root can reach it.</param>
internal sealed class TaskDisplays(string directory, TimeProvider time, ILogger logger) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, TaskDisplay> _open = new(StringComparer.Ordinal);

    /// <summary>The engine labels for the kinds of display that this node supports.</summary>
    public static IReadOnlyDictionary<string, string> LabelsOfNode()
    {
        var labels = new Dictionary<string, string> { [DisplayLabel.OfNode] = DisplayLabel.Window };
        foreach ((string program, string label) in ((string, string)[])
        [
            (BrowserDisplay.Program, DisplayLabel.OfBrowserNode), (NxAgentServer.Program, DisplayLabel.OfFarNode),
        ])
        {
            if (OwnServer.Has(program) && Environment.IsPrivilegedProcess)
            {
                labels[label] = "yes";
            }
        }

        return labels;
    }

    /// <summary>Opens the display of a task whose service wants one, and finds it again after a restart of the node.</summary>
    /// <returns>Null if the service wants none, or the task has ended.</returns>
    /// <exception cref="IOException">It cannot be opened; the message says why.</exception>
    public TaskDisplay? OpenFor(SwarmTask task)
    {
        var labels = SkepLabels.Of(task);
        if (labels[SkepLabels.Gui] is not { } kind || task.Status?.State > TaskState.Running)
        {
            return null;
        }

        lock (_gate)
        {
            if (!_open.TryGetValue(task.Id, out TaskDisplay? display))
            {
                string its = Path.Combine(directory, task.Id);

                // A command that was started for one user exits if that user never connects.
                bool waits = labels[SkepLabels.GuiRun] is null;
                _open[task.Id] = display = kind == DisplayLabel.Browser
                    ? BrowserDisplay.Open(its, time)
                    : WindowDisplay.Open(its, waits, time, logger);
            }

            return display;
        }
    }

    public TaskDisplay? Find(string taskId)
    {
        lock (_gate)
        {
            return _open.GetValueOrDefault(taskId);
        }
    }

    /// <summary>Closes the display of a task that has ended. Its directory stays mounted until the task is removed.</summary>
    public void Close(string taskId)
    {
        lock (_gate)
        {
            if (_open.Remove(taskId, out TaskDisplay? display))
            {
                display.End();
            }
        }
    }

    /// <summary>Removes the directory of a task that is gone.</summary>
    public void Remove(string taskId)
    {
        Close(taskId);
        string its = Path.Combine(directory, taskId);
        if (Directory.Exists(its))
        {
            OwnServer.End(its);
            Directory.Delete(its, recursive: true);
        }
    }

    /// <summary>Removes the directories of unknown tasks.</summary>
    public void RemoveUnknown(IReadOnlySet<string> known)
    {
        if (Directory.Exists(directory))
        {
            foreach (string id in Directory.EnumerateDirectories(directory).Select(static p => Path.GetFileName(p)).Except(known).ToList())
            {
                Remove(id);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (TaskDisplay display in _open.Values)
            {
                display.Dispose();
            }

            _open.Clear();
        }
    }
}
