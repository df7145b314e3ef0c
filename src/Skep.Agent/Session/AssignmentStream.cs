using System.Runtime.CompilerServices;
using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Agent.Session;

/// <summary>
/// Reads the tasks, secrets and configs that the manager assigns to this node. It uses the call Assignments, or Tasks for managers that
/// only know that one (1.12). If an INCREMENTAL message does not follow the previous one, it is ignored, and the stream is opened again; it
/// then starts with a COMPLETE message.
/// </summary>
internal sealed class AssignmentStream(Dispatcher.DispatcherClient client, string sessionId)
{
    private const int MaxGaps = 8;

    public async IAsyncEnumerable<AssignmentsMessage> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        bool fallBack = false;
        int gaps = 0;
        while (!fallBack)
        {
            using AsyncServerStreamingCall<AssignmentsMessage> call = client.Assignments(
                new AssignmentsRequest { SessionId = sessionId }, cancellationToken: ct);
            string? reference = null;
            while (true)
            {
                AssignmentsMessage? message = null;
                try
                {
                    if (await call.ResponseStream.MoveNext(ct))
                    {
                        message = call.ResponseStream.Current;
                    }
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
                {
                    fallBack = true;
                    break;
                }

                if (message is null)
                {
                    throw new SessionException("the manager closed the assignment stream");
                }

                // Only an incremental message depends on the previous one.
                if (message.Type == AssignmentsMessage.Types.Type.Incremental && message.AppliesTo != reference)
                {
                    if (++gaps > MaxGaps)
                    {
                        throw new SessionException(
                            $"assignments apply to {message.AppliesTo}, but {reference ?? "a complete set"} was expected, "
                            + $"{gaps} times in one session");
                    }

                    break;
                }

                reference = message.ResultsIn;
                yield return message;
            }
        }

        await foreach (AssignmentsMessage message in ReadTasksAsync(ct))
        {
            yield return message;
        }
    }

    private async IAsyncEnumerable<AssignmentsMessage> ReadTasksAsync([EnumeratorCancellation] CancellationToken ct)
    {
#pragma warning disable CS0612 // Superseded, and all that managers of SwarmKit 1.12 have.
        using AsyncServerStreamingCall<TasksMessage> call = client.Tasks(new TasksRequest { SessionId = sessionId }, cancellationToken: ct);
#pragma warning restore CS0612
        while (await call.ResponseStream.MoveNext(ct))
        {
            var message = new AssignmentsMessage { Type = AssignmentsMessage.Types.Type.Complete };
            message.Changes.AddRange(call.ResponseStream.Current.Tasks.Select(task => new AssignmentChange
            {
                Action = AssignmentChange.Types.AssignmentAction.Update,
                Assignment = new Assignment { Task = task },
            }));
            yield return message;
        }

        throw new SessionException("the manager closed the task stream");
    }
}
