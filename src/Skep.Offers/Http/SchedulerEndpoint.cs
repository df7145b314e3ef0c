using Microsoft.AspNetCore.Http;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Skep.Offers.Core;
using Skep.Offers.Launching;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

namespace Skep.Offers.Http;

/// <summary><c>POST /api/v1/scheduler</c>, with Mesos's checks in Mesos's order.</summary>
internal sealed class SchedulerEndpoint(OffersLoop loop, Logins logins, TimeProvider time)
{
    private const string StreamIdHeader = "Mesos-Stream-Id";

    private const int MaxOperations = 1_000;
    private const int MaxTasks = 5_000;

    private static readonly Event Heartbeat = new() { Type = Event.Types.Type.Heartbeat };

    public async Task HandleAsync(HttpContext http)
    {
        Caller caller = await logins.CallerAsync(http);
        Call call = await Bodies.ReadAsync<Call>(http);
        if (Fault(call, caller) is { } fault)
        {
            throw new CallRefusedException(400, fault);
        }
        string? streamId = http.Request.Headers[StreamIdHeader];
        if (call.Type == Kind.Subscribe)
        {
            await SubscribeAsync(http, call.Subscribe, caller, streamId);
        }
        else
        {
            http.Response.StatusCode = await loop.InvokeAsync(master => master.Handle(call, caller, streamId));
        }
    }

    private static string? Fault(Call call, Caller caller)
    {
        FrameworkInfo? info = (PartOf(call) as Subscribe)?.FrameworkInfo;
        return call switch
        {
            _ when !call.HasType || !Enum.IsDefined(call.Type) => "`type` is missing or unknown",
            _ when PartOf(call) is null => "the field for this `type` is missing",
            { Type: not Kind.Subscribe, FrameworkId: null } => "`framework_id` is missing",
            _ when info is not null && (info.Id?.Value ?? "") != (call.FrameworkId?.Value ?? "") =>
                "`framework_id` differs from `framework_info.id`",
            { Type: Kind.Acknowledge, Acknowledge.Uuid.Length: not Updates.UuidBytes } => $"`uuid` must have {Updates.UuidBytes} bytes",
            { Type: Kind.Accept, Accept.Operations: var operations }
                when operations.Count > MaxOperations || operations.SelectMany(OfferCalls.TasksOf).Count() > MaxTasks =>
                $"an ACCEPT may have at most {MaxOperations} operations with {MaxTasks} tasks",
            _ when NamedTasks(call).Any(static t => MesosIds.IsTooLong(t.TaskId.Value) || MesosIds.IsTooLong(t.AgentId?.Value ?? "")) =>
                $"an id may have at most {MesosIds.MaxBytes} bytes",
            _ when caller.Person is not null && info is { Principal.Length: > 0 }
                && !info.Principal.Equals(caller.Name, StringComparison.OrdinalIgnoreCase) =>
                $"`principal` is not {caller.Name}, the authenticated user",
            _ => null,
        };
    }

    private static IEnumerable<TaskOnAgent> NamedTasks(Call call) =>
        call.Type == Kind.Kill ? [call.Kill] : call.Type == Kind.Reconcile ? call.Reconcile.Tasks : [];

    private static object? PartOf(Call call) => call.Type switch
    {
        Kind.Subscribe => call.Subscribe,
        Kind.Accept => call.Accept,
        Kind.Decline => call.Decline,
        Kind.Kill => call.Kill,
        Kind.Shutdown => call.Shutdown,
        Kind.Acknowledge => call.Acknowledge,
        Kind.Reconcile => call.Reconcile,
        Kind.Message => call.Message,
        Kind.Request => call.Request,
        Kind.AcceptInverseOffers => call.AcceptInverseOffers,
        Kind.DeclineInverseOffers => call.DeclineInverseOffers,
        Kind.AcknowledgeOperationStatus => call.AcknowledgeOperationStatus,
        Kind.ReconcileOperations => call.ReconcileOperations,
        Kind.UpdateFramework => call.UpdateFramework,
        _ => call,
    };

    private async Task SubscribeAsync(HttpContext http, Subscribe call, Caller caller, string? streamId)
    {
        MesosCodec codec = Bodies.Accepted(http);
        if (streamId is not null)
        {
            throw new CallRefusedException(400, $"SUBSCRIBE must not have the header {StreamIdHeader}");
        }
        var stream = new EventStream(Guid.NewGuid().ToString(), loop.Wake);
        try
        {
            Framework? framework = await loop.InvokeAsync(master => master.Subscribe(call, caller, stream));
            http.Response.Headers[StreamIdHeader] = stream.Id;
            await Bodies.StreamAsync(http, codec, stream, first: null, BeatAsync, time);

            // A user who has lost the password or a role loses the stream with it.
            async Task<Google.Protobuf.IMessage> BeatAsync()
            {
                Caller current = await logins.CallerAsync(http);
                current.RequireRoles(Framework.RolesOf(framework?.Info ?? call.FrameworkInfo));
                return framework is null || Subscriptions.IsOwner(current, framework)
                    ? Heartbeat
                    : throw new CallRefusedException(401, "the framework has another principal");
            }
        }
        finally
        {
            stream.Abort();
        }
    }
}
