using Grpc.Core;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Core;
using Skep.Offers.Tasks;
using Skep.V1;
using State = Skep.V1.FrameworkRow.Types.State;

namespace Skep.Offers;

/// <summary>Shows frameworks to users, and tears them down.</summary>
public sealed class FrameworksService : Frameworks.FrameworksBase
{
    private const int MaxTaskRows = 1_000;

    private readonly OffersLoop _loop;

    internal FrameworksService(OffersLoop loop) => _loop = loop;

    public override Task<ListFrameworksResponse> List(ListFrameworksRequest request, ServerCallContext context) => InvokeAsync(master =>
        new ListFrameworksResponse
        {
            Frameworks =
            {
                master.Books.Frameworks.Values.Where(f => request.WithRemoved || !f.IsRemoved).OrderBy(static f => f.Stored.CreatedAt)
                    .ThenBy(static f => f.Id, StringComparer.Ordinal).Select(RowOf),
            },
        });

    public override Task<FrameworkRow> Inspect(FrameworkRequest request, ServerCallContext context) => InvokeAsync(master =>
    {
        Framework framework = Find(master, request.Framework);
        FrameworkRow row = RowOf(framework);
        row.Reasons.Add(master.Offering.Explain(framework));
        row.Tasks.Add(framework.Tasks.Values.Concat(framework.Retired).OrderBy(static t => t.Record.Stored.Slot).TakeLast(MaxTaskRows)
            .Select(task => RowOf(task, master.Books)));
        return row;
    });

    public override Task<FrameworkRow> Teardown(FrameworkRequest request, ServerCallContext context) => InvokeAsync(master =>
    {
        Framework framework = Find(master, request.Framework);
        master.Teardown(
            framework.IsRemoved ? throw new CallRefusedException(409, $"framework {framework.Id} is already removed") : framework);
        return RowOf(framework);
    });

    // Of several with one name it is the one that is not removed, or else the newest.
    private static Framework Find(Master master, string wanted)
    {
        if (master.Books.Frameworks.TryGetValue(wanted, out Framework? exact))
        {
            return exact;
        }
        Framework[] named =
            [.. master.Books.Frameworks.Values.Where(f => f.Info.Name == wanted || FrameworkTasks.NameFor(f.Info.Name) == wanted)];
        Framework[] found = named.Length == 0
            ? [.. master.Books.Frameworks.Values.Where(f => wanted.Length > 0 && f.Id.StartsWith(wanted, StringComparison.Ordinal))]
            : named.All(static f => f.IsRemoved) ? [named.MaxBy(static f => f.Stored.CreatedAt)!]
            : [.. named.Where(static f => !f.IsRemoved)];
        return found switch
        {
            [var one] => one,
            [] => throw new CallRefusedException(404, $"framework {UserText.Short(wanted)} not found"),
            _ => throw new CallRefusedException(400, $"{UserText.Short(wanted)} matches {found.Length} frameworks: use the full id"),
        };
    }

    private static FrameworkRow RowOf(Framework framework) => new()
    {
        Id = framework.Id,
        Name = framework.Info.Name,
        State = framework.IsRemoved ? State.Removed : framework.Stream is null ? State.Disconnected : State.Subscribed,
        Roles = { Framework.RolesOf(framework.Info) },
        Login = framework.Stored.Login,
        User = framework.Info.User,
        FailoverTimeoutSeconds = framework.Info.FailoverTimeout,
        CreatedAt = framework.Stored.CreatedAt,
        TaskCount = (uint)framework.Tasks.Values.Count(static t => t.Record.Holds),
        OfferCount = (uint)framework.Clients.Values.Sum(static client => client.Offers.Count),
        UsedNanoCpus = framework.Used.Values.Sum(static used => used.NanoCpus),
        UsedMemoryBytes = framework.Used.Values.Sum(static used => used.MemoryBytes),
    };

    private static FrameworkTaskRow RowOf(LiveTask task, Books books)
    {
        TaskRecord record = task.Record;
        RunState state = TaskStatuses.StateOf(record);
        return new()
        {
            Id = record.Stored.Id,
            Name = ObjectNames.ServiceAndSlot(record.Stored),
            FrameworkTaskId = record.MesosId,
            State = TaskStatuses.NameOf(state),
            NodeName = books.Nodes.GetValueOrDefault(record.Stored.NodeId)?.Facts.Hostname ?? record.Stored.NodeId,
            Message = TaskStatuses.Describe(record, state, "").Message,
            AwaitsAcknowledgement = task.Unacknowledged is not null,
        };
    }

    private async Task<T> InvokeAsync<T>(Func<Master, T> call)
    {
        try
        {
            return await _loop.InvokeAsync(call);
        }
        catch (CallRefusedException e)
        {
            throw new RpcException(new(
                e.Status switch
                {
                    404 => StatusCode.NotFound,
                    409 => StatusCode.FailedPrecondition,
                    503 => StatusCode.Unavailable,
                    _ => StatusCode.InvalidArgument,
                },
                e.Message));
        }
    }
}
