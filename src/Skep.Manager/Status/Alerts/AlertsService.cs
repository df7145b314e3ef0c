using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Incidents;
using Skep.Manager.Problems;
using Skep.Specs.Flags;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Alerts;

/// <summary>Lists incidents, and manages the receivers of alerts.</summary>
public sealed class AlertsService : V1.Alerts.AlertsBase
{
    private const int MaxReceivers = 16;
    private const int MaxUrlChars = 2048;
    private const int KeyBytes = 32;

    private readonly ClusterStore _store;
    private readonly IReadOnlyList<IIncidentLog> _logs;
    private readonly AlertSender _sender;
    private readonly AlertPoster _poster;
    private readonly TimeProvider _time;

    internal AlertsService(ClusterStore store, IIncidentLog[] logs, AlertSender sender, AlertPoster poster, TimeProvider time) =>
        (_store, _logs, _sender, _poster, _time) = (store, logs, sender, poster, time);

    /// <summary>All incidents that this manager knows.</summary>
    public IEnumerable<Incident> Incidents => _logs.SelectMany(static log => log.All()).Select(static s => s.Incident);

    /// <inheritdoc cref="AlertSender.Describe"/>
    public IEnumerable<AlertReceiver> Receivers => _sender.Describe();

    public override Task<ListIncidentsResponse> ListIncidents(ListIncidentsRequest request, ServerCallContext context)
    {
        var scope = new LabelScope(request.AnyLabel);
        IEnumerable<Incident> shown = Incidents.Where(i => request.WithEnded || i.EndedAt is null)
            .Where(i => scope.AllowsAll
                || (i.Kind is ProblemKinds.Service or ProblemKinds.Route
                    && scope.Allows(_store.Read(view => view.Get<Service>(i.SubjectId))?.Spec.Annotations)))
            .OrderBy(static i => i.EndedAt is not null).ThenByDescending(static i => i.StartedAt);
        return Task.FromResult(new ListIncidentsResponse { Incidents = { shown } });
    }

    public override async Task<AddReceiverResponse> AddReceiver(AddReceiverRequest request, ServerCallContext context)
    {
        string key = KeyOf(request.Name);
        Uri url = UrlOf(request);
        var stored = new StoredReceiver
        {
            Id = Ids.New(),
            Url = url.AbsoluteUri,
            SigningKey = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(KeyBytes)),
            Receiver = new()
            {
                Name = request.Name,
                Type = request.Type,
                Origin = $"{url.Scheme}://{url.Authority}",
                CreatedAt = _time.GetUtcNow().ToTimestamp(),
            },
        };
        await _store.WriteAsync(tx =>
        {
            if (StoredReceivers.Kind.Find(tx, key) is not null)
            {
                throw Refusal.Exists($"receiver {request.Name} already exists: remove it first");
            }
            if (StoredReceivers.Kind.Keys(tx).Count() >= MaxReceivers)
            {
                throw Refusal.Precondition($"the cluster has the maximum of {MaxReceivers} receivers: remove one first");
            }
            StoredReceivers.Kind.Put(tx, key, stored);
        });
        return new() { SigningSecret = $"whsec_{stored.SigningKey.ToBase64()}" };
    }

    public override Task<ListReceiversResponse> ListReceivers(ListReceiversRequest request, ServerCallContext context) =>
        Task.FromResult(new ListReceiversResponse { Receivers = { Receivers } });

    public override async Task<ReceiverResponse> RemoveReceiver(ReceiverRequest request, ServerCallContext context)
    {
        await _store.WriteAsync(tx => StoredReceivers.Kind.Remove(tx, KeyOf(Get(tx, request.Name).Receiver.Name)));
        return new();
    }

    public override async Task<ReceiverResponse> TestReceiver(ReceiverRequest request, ServerCallContext context)
    {
        StoredReceiver receiver = _store.Read(view => Get(view, request.Name));
        var test = new Incident
        {
            Id = Ids.New(),
            Kind = "test",
            Subject = receiver.Receiver.Name,
            Severity = ProblemSeverity.Warning,
            Summary = "This is a test of the receiver",
            Fix = "Nothing needs fixing.",
            Page = "alerts",
        };

        // Alertmanager resolves it by itself.
        (test.StartedAt, test.EndedAt) = (_time.GetUtcNow().ToTimestamp(), _time.GetUtcNow().AddMinutes(5).ToTimestamp());
        return await _poster.PostAsync(receiver, test, isEnd: false, context.CancellationToken) is { } error
            ? throw Refusal.Precondition($"{receiver.Receiver.Origin} did not accept the test: {error}")
            : new();
    }

    // An incident about a receiver would be one more message that it lacks, and would keep itself open.
    internal IEnumerable<Problem> FindProblems() =>
        from receiver in Receivers
        where receiver.Error.Length > 0
        let summary = $"{receiver.Name} lacks the alerts of {UserText.Count(receiver.Pending, "incident")}"
        let fix = $"check it with swarmctl alert test {receiver.Name}"
        select new Problem(ProblemKinds.Receiver, receiver.Name, ProblemSeverity.Warning, null, () =>
            new(receiver.Name, summary, fix, "alerts") { Detail = $"{summary}: {receiver.Error}; {fix}" });

    private static StoredReceiver Get(IStoreView view, string name) =>
        StoredReceivers.Kind.Find(view, KeyOf(name)) ?? throw Refusal.NotFound($"receiver {name} not found");

    // The error does not quote the name, in case a secret URL was given in its place.
    private static string KeyOf(string name) => ObjectNames.IsPlain(name)
        ? name.ToLowerInvariant()
        : throw Refusal.Invalid($"invalid receiver name: expected {ObjectNames.PlainRule}");

    private static Uri UrlOf(AddReceiverRequest request)
    {
        if (!System.Enum.IsDefined(request.Type))
        {
            throw Refusal.Invalid("invalid type: expected WEBHOOK, SLACK or ALERTMANAGER");
        }
        if (request.Url.Length > MaxUrlChars || !Uri.TryCreate(request.Url.Trim(), UriKind.Absolute, out Uri? url)
            || url.Scheme is not ("http" or "https"))
        {
            throw Refusal.Invalid($"invalid URL: expected http:// or https://, and at most {MaxUrlChars} characters");
        }
        return request.Type == AlertReceiver.Types.Type.Alertmanager && url.PathAndQuery == "/" ? new(url, "api/v2/alerts") : url;
    }
}
