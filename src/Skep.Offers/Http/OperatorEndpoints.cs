using System.Buffers;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Offers.Core;
using Skep.Offers.Reading;
using Kind = Skep.Mesos.Operators.OperatorCall.Types.Type;

namespace Skep.Offers.Http;

/// <summary><c>POST /api/v1</c>, and the older endpoints. Responses are built from a snapshot, so they never hold up the master.</summary>
internal sealed class OperatorEndpoints(OffersLoop loop, Logins logins, TimeProvider time)
{
    private static readonly OperatorEvent Heartbeat = new() { Type = OperatorEvent.Types.Type.Heartbeat };

    // A response about a large cluster takes a core for a while, so they are made one at a time.
    private static readonly TaskFactory OneAtATime = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    public static Task VersionAsync(HttpContext http) =>
        Bodies.WriteAsync(http, MesosCodec.Json, new OperatorResponse.Types.VersionInfo { Version = Messages.MesosVersion });

    public async Task HandleAsync(HttpContext http)
    {
        Caller caller = await ReaderAsync(http);
        OperatorCall call = await Bodies.ReadAsync<OperatorCall>(http);
        if (!call.HasType || !Enum.IsDefined(call.Type))
        {
            throw new CallRefusedException(400, "`type` is missing or unknown");
        }
        MesosCodec codec = Bodies.Accepted(http);
        if (OperatorChanges.Has(call.Type))
        {
            await ChangeAsync(http, call, await logins.OperatorAsync(http));
        }
        else if (call.Type == Kind.Subscribe)
        {
            await SubscribeAsync(http, codec);
        }
        else
        {
            await HandleAsync(http, codec, caller, state => codec.Write(OperatorResponses.Of(call.Type, state)));
        }
    }

    public async Task TeardownAsync(HttpContext http)
    {
        Bodies.RequirePost(http);
        Caller caller = await logins.OperatorAsync(http);
        string form = Encoding.UTF8.GetString(await Bodies.ReadBytesAsync(http));
        string? id = QueryHelpers.ParseQuery(form.Trim()).GetValueOrDefault("frameworkId");
        var call = new OperatorCall
        {
            Type = Kind.Teardown,
            Teardown = new() { FrameworkId = MesosId.Of(id ?? throw new CallRefusedException(400, "expected the body frameworkId=ID")) },
        };
        await ChangeAsync(http, call, caller);
    }

    public async Task HandleLegacyAsync(HttpContext http, string name)
    {
        Action<LegacyResponses> write = LegacyResponses.Find(name)
            ?? throw new CallRefusedException(404, "there is no such endpoint: frameworks post to /api/v1/scheduler, operators to /api/v1");
        Caller caller = await ReaderAsync(http);

        // In Mesos these also accept changes. A caller must not get 200 for one that was not made.
        if (name is "quota" or "weights" or "roles" ? !HttpMethods.IsGet(http.Request.Method)
            : !HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsPost(http.Request.Method))
        {
            throw new CallRefusedException(405, "expected GET; changes are calls of POST /api/v1");
        }
        IQueryCollection query = http.Request.Query;
        await HandleAsync(http, MesosCodec.Json, caller, state =>
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer))
            {
                write(new LegacyResponses(json, state, key => query[key]));
            }
            return buffer.WrittenMemory;
        });
    }

    private async Task<Caller> ReaderAsync(HttpContext http) =>
        await logins.CallerAsync(http) is var caller && caller.SeesSome
            ? caller
            : throw new CallRefusedException(403, $"{caller.Name} has no role: swarmctl user role {caller.Name} viewer");

    private async Task HandleAsync(HttpContext http, MesosCodec codec, Caller caller, Func<MasterSnapshot, ReadOnlyMemory<byte>> write)
    {
        MasterSnapshot state = await loop.SnapshotAsync();
        ReadOnlyMemory<byte> body = await OneAtATime.StartNew(() => write(state.For(caller)), http.RequestAborted);
        await Bodies.WriteAsync(http, codec, body);
    }

    private async Task ChangeAsync(HttpContext http, OperatorCall call, Caller caller)
    {
        http.Response.StatusCode = await loop.InvokeAsync(master => master.Handle(call, caller));
        loop.ForgetSnapshot();
    }

    private async Task SubscribeAsync(HttpContext http, MesosCodec codec)
    {
        await BeatAsync();
        var stream = new EventStream("", static () => { });
        try
        {
            MasterSnapshot state = await loop.InvokeAsync(master =>
            {
                stream.Send(Heartbeat);
                master.Books.Watchers.Add(stream);
                return master.TakeSnapshot();
            });
            var first = new OperatorEvent
            {
                Type = OperatorEvent.Types.Type.Subscribed,
                Subscribed = new()
                {
                    GetState = await OneAtATime.StartNew(() => OperatorResponses.StateOf(state), http.RequestAborted),
                    HeartbeatIntervalSeconds = Messages.HeartbeatInterval.TotalSeconds,
                },
            };
            await Bodies.StreamAsync(http, codec, stream, first, BeatAsync, time);
        }
        finally
        {
            stream.Abort();
        }

        async Task<IMessage> BeatAsync() => (await logins.CallerAsync(http)).SeesAll
            ? Heartbeat
            : throw new CallRefusedException(403, "SUBSCRIBE needs the cluster-wide viewer role");
    }
}
