using Docker.Swarmkit.V1;
using Google.Protobuf;

namespace Skep.Store.Format;

/// <summary>A change in format 2: a varint with the parts that its task omits, then the action with its length.</summary>
internal readonly record struct StoreRecord(StoreAction Action, TaskParts Omitted = TaskParts.None)
{
    /// <summary>Omits the parts of a task that equal those of its base. The action is not modified.</summary>
    public static StoreRecord Of(StoreAction action, TaskBase known)
    {
        if (action.Task is not { } task || action.Action == StoreActionKind.StoreActionRemove)
        {
            return new(action);
        }
        TaskParts omitted = TaskParts.None;
        SwarmTask rest = task.SharingCopy();
        rest.Spec = Omit(TaskParts.Spec, task.Spec, known.Spec);
        rest.ServiceAnnotations = Omit(TaskParts.ServiceAnnotations, task.ServiceAnnotations, known.ServiceAnnotations);
        rest.Endpoint = Omit(TaskParts.Endpoint, task.Endpoint, known.Endpoint);
        return new(new() { Action = action.Action, Task = rest }, omitted);

        T? Omit<T>(TaskParts part, T? own, T? other)
            where T : class
        {
            if (own is null || !own.Equals(other))
            {
                return own;
            }
            omitted |= part;
            return null;
        }
    }

    public static IEnumerable<StoreRecord> ReadAll(CodedInputStream input)
    {
        while (!input.IsAtEnd)
        {
            var record = new StoreRecord(new(), (TaskParts)input.ReadInt32());
            input.ReadMessage(record.Action);
            yield return record;
        }
    }

    /// <summary>Adds the omitted parts to the decoded task.</summary>
    /// <exception cref="InvalidDataException">The base lacks one of them.</exception>
    public void Complete(TaskBase known)
    {
        (SwarmTask task, TaskParts omitted) = (Action.Task, Omitted);
        task.Spec ??= Take(TaskParts.Spec, known.Spec);
        task.ServiceAnnotations ??= Take(TaskParts.ServiceAnnotations, known.ServiceAnnotations);
        task.Endpoint ??= Take(TaskParts.Endpoint, known.Endpoint);

        T? Take<T>(TaskParts part, T? other)
            where T : class => omitted.HasFlag(part)
            ? other ?? throw new InvalidDataException($"task {task.Id} refers to a {part} that the store does not have")
            : null;
    }

    public int CalculateSize() => CodedOutputStream.ComputeInt32Size((int)Omitted) + CodedOutputStream.ComputeMessageSize(Action);

    public void WriteTo(CodedOutputStream output)
    {
        output.WriteInt32((int)Omitted);
        output.WriteMessage(Action);
    }
}

/// <summary>The parts of a task that it has in common with the other tasks of its service. The values are stored.</summary>
[Flags]
internal enum TaskParts
{
    None = 0,
    Spec = 1,
    ServiceAnnotations = 2,
    Endpoint = 4,
}

/// <summary>What the reader of a record already has of its task.</summary>
internal readonly record struct TaskBase(TaskSpec? Spec, Annotations? ServiceAnnotations, Endpoint? Endpoint)
{
    public static TaskBase Of(SwarmTask task) => new(task.Spec, task.ServiceAnnotations, task.Endpoint);

    /// <summary>The base in the log: the task as it is just before the change, or else its service.</summary>
    public static TaskBase In(IStoreView view, SwarmTask task) => view.Get<SwarmTask>(task.Id) is { } old ? Of(old)
        : view.Get<Service>(task.ServiceId) is { } service ? new(service.Spec?.Task, service.Spec?.Annotations, service.Endpoint)
        : default;
}
