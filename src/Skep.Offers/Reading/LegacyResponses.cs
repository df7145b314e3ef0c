using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Offers.Core;
using Skep.Offers.Holdings;
using Skep.Offers.Tasks;
using Skep.Scheduling;

namespace Skep.Offers.Reading;

/// <summary>Writes the responses of Mesos's older endpoints. There agents are slaves, ids are strings, and resources one object.</summary>
/// <param name="query">A parameter of the request, or null.</param>
internal sealed class LegacyResponses(Utf8JsonWriter json, MasterSnapshot state, Func<string, string?> query)
{
    private const int UsualTaskCount = 100;

    private Dictionary<string, string> Addresses => field ??= state.Addresses();

    /// <summary>The response of an endpoint, by the first part of its path; null if there is no such endpoint.</summary>
    public static Action<LegacyResponses>? Find(string name) => name switch
    {
        "state" or "state.json" => static a => a.Object(a.State),
        "state-summary" => static a => a.Object(a.Summary),
        "slaves" => static a => a.Object(a.Slaves),
        "frameworks" => static a => a.Object(a.Frameworks),
        "tasks" or "tasks.json" => static a => a.Object(a.Tasks),
        "roles" or "roles.json" => static a => a.Object(a.Roles),
        "quota" => static a => a.Quota(),
        "weights" => static a => a.Weights(),
        "metrics" => static a => a.Object(a.Metrics),
        _ => null,
    };

    private void State()
    {
        Cluster();
        json.WriteString("version", Messages.MesosVersion);
        json.WriteString("id", state.Master.Id);
        json.WriteString("pid", state.Master.Pid);
        json.WriteString("leader", state.Master.Pid);
        Message("leader_info", state.Master);
        json.WriteNumber("start_time", OperatorResponses.Seconds(state.ElectedAt));
        json.WriteNumber("elected_time", OperatorResponses.Seconds(state.ElectedAt));
        json.WriteNumber("activated_slaves", state.Nodes.Count(static n => n.IsActive));
        json.WriteNumber("deactivated_slaves", state.Registered.Count(static n => !n.IsActive));
        json.WriteNumber("unreachable_slaves", state.Nodes.Count(static n => n.Facts.IsDown));
        Object("flags", static () => { });
        Slaves();
        Frameworks();
    }

    private void Summary()
    {
        Cluster();
        ILookup<string, TaskRecord> byNode = state.Tasks.ToLookup(static t => t.Stored.NodeId);
        Objects("slaves", state.Registered, node =>
        {
            Slave(node);
            Counts(byNode[node.Id]);
            Strings("framework_ids", byNode[node.Id].Where(static t => t.Holds).Select(static t => t.FrameworkId).Distinct());
        });
        Objects("frameworks", state.Frameworks.Where(static f => !f.IsRemoved), framework =>
        {
            FrameworkHead(framework);
            Counts(framework.Tasks.Concat(framework.Retired));
            Strings("slave_ids", framework.Tasks.Select(static t => t.Stored.NodeId).Distinct());
        });
    }

    private void Cluster()
    {
        json.WriteString("hostname", state.Master.Hostname);
        json.WriteString("cluster", "skep");
    }

    private void Slaves()
    {
        Objects("slaves", state.Registered.Where(n => IsRequested("slave_id", n.Id)), Slave);
        Strings("recovered_slaves", []);
    }

    private void Frameworks()
    {
        FrameworkView[] asked = [.. state.Frameworks.Where(f => IsRequested("framework_id", f.Id))];
        Objects("frameworks", asked.Where(static f => !f.IsRemoved), Framework);
        Objects("completed_frameworks", asked.Where(static f => f.IsRemoved), Framework);
    }

    private void Tasks()
    {
        IEnumerable<TaskRecord> oldestFirst = state.Tasks
            .Where(t => IsRequested("task_id", t.MesosId) && IsRequested("framework_id", t.FrameworkId))
            .OrderBy(static t => t.Stored.Meta?.CreatedAt).ThenBy(static t => t.Stored.Slot);
        IEnumerable<TaskRecord> ordered = query("order") == "asc" ? oldestFirst : oldestFirst.Reverse();
        Objects("tasks", ordered.Skip(Number("offset", 0)).Take(Number("limit", UsualTaskCount)), Task);
    }

    private void Roles()
    {
        ILookup<string, Quantities> reserved = state.Nodes.SelectMany(static n => n.Reserved.Reserved)
            .ToLookup(static r => r.Key.Role, static r => r.Portion.Quantities);
        Objects("roles", OperatorResponses.RolesOf(state), role =>
        {
            QuotaConfig quota = OperatorResponses.QuotaOf(role.Setting);
            json.WriteString("name", role.Setting.Name);
            json.WriteNumber("weight", role.Setting.Weight);
            Object("quota", () =>
            {
                Object("limit", () => Numbers(quota.Limits.Select(static q => (q.Key, q.Value.Value))));
                Object("guarantee", () => Numbers(quota.Guarantees.Select(static q => (q.Key, q.Value.Value))));
                Resources("consumed", role.Consumed);
            });
            Resources("allocated", role.Consumed);
            Resources("offered", role.Offered);
            Resources("reserved", reserved[role.Setting.Name].Aggregate(default(Quantities), static (a, b) => a + b));
            Strings("frameworks", role.Frameworks.Select(static f => f.Id));
        });
    }

    private void Quota() => Message(null, OperatorResponses.QuotasOf(state));

    private void Weights() => MessageList(null, OperatorResponses.WeightsOf(state));

    private void Metrics() => Numbers(OperatorResponses.MetricsOf(state));

    private void Slave(NodeView node)
    {
        json.WriteString("id", node.Id);
        json.WriteString("hostname", node.Facts.Hostname);
        json.WriteNumber("port", NodeFacts.AgentPort);
        json.WriteString("pid", node.Pid);
        json.WriteBoolean("active", node.IsActive);
        json.WriteString("version", Messages.MesosVersion);
        Object("attributes", () => node.Facts.Attributes.ToList().ForEach(a => json.WriteString(a.Name, a.Text.Value)));
        Resources("resources", node.Total.Whole);
        Resources("used_resources", node.Used.Whole);
        Resources("offered_resources", node.Offered.Whole);
        Resources("unreserved_resources", node.Total.Unreserved);
        Object("reserved_resources", () => node.Reserved.Reserved.GroupBy(static r => r.Key.Role, static r => r.Portion).ToList()
            .ForEach(role => Resources(role.Key, role.Aggregate(static (a, b) => a + b))));
    }

    private void FrameworkHead(FrameworkView framework)
    {
        json.WriteString("id", framework.Id);
        json.WriteString("name", framework.Info.Name);
        json.WriteString("hostname", framework.Info.Hostname);
        json.WriteString("webui_url", framework.Info.WebuiUrl);
        json.WriteBoolean("active", framework.IsConnected);
        json.WriteBoolean("connected", framework.IsConnected);
        json.WriteBoolean("recovered", framework.IsRecovered);
        Resources("used_resources", framework.Used);
        Resources("offered_resources", framework.Offered);
    }

    private void Framework(FrameworkView framework)
    {
        FrameworkHead(framework);
        json.WriteString("user", framework.Info.User);
        json.WriteString("principal", framework.Info.Principal);
        json.WriteNumber("failover_timeout", framework.Info.FailoverTimeout);
        json.WriteBoolean("checkpoint", framework.Info.Checkpoint);
        json.WriteNumber("registered_time", framework.Stored.CreatedAt.Seconds);
        json.WriteNumber("unregistered_time", framework.Stored.RemovedAt?.Seconds ?? 0);
        Strings("roles", framework.Roles);
        if (!framework.Info.Has(Capability.MultiRole))
        {
            json.WriteString("role", framework.Roles[0]);
        }
        Resources("resources", framework.Used + framework.Offered);
        Objects("tasks", framework.Tasks.Where(static t => TaskStatuses.StateOf(t) != RunState.TaskUnreachable), Task);
        Objects("unreachable_tasks", framework.Tasks.Where(static t => TaskStatuses.StateOf(t) == RunState.TaskUnreachable), Task);
        Objects("completed_tasks", framework.Retired, Task);
        Strings("executors", []);
    }

    private void Task(TaskRecord task)
    {
        TaskEntry entry = Messages.EntryOf(task, Addresses.GetValueOrDefault(task.Stored.NodeId, ""));
        json.WriteString("id", task.MesosId);
        json.WriteString("name", entry.Name);
        json.WriteString("framework_id", task.FrameworkId);
        json.WriteString("slave_id", task.Stored.NodeId);
        json.WriteString("executor_id", "");
        json.WriteString("state", TaskStatuses.NameOf(entry.State));
        json.WriteString("role", task.Role);
        Resources("resources", task.Resources.Whole);
        MessageList(
            "statuses",
            entry.Statuses.Select(
                static s => new StatusUpdate { State = s.State, Timestamp = s.Timestamp, ContainerStatus = s.ContainerStatus }));
        MessageList("labels", entry.Labels?.Labels_ ?? []);
        Message("container", entry.Container);
        Message("discovery", entry.Discovery);
    }

    private void Counts(IEnumerable<TaskRecord> tasks)
    {
        var counts = tasks.CountBy(TaskStatuses.StateOf).ToDictionary();
        Numbers(Enum.GetValues<RunState>().Select(each => (TaskStatuses.NameOf(each), (double)counts.GetValueOrDefault(each))));
    }

    private bool IsRequested(string parameter, string id) => query(parameter) is not { } asked || asked == id;

    private int Number(string parameter, int usual) => query(parameter) is not { } text ? usual
        : int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? number < 0 && parameter == "limit" ? int.MaxValue : number
        : throw new CallRefusedException(400, $"{parameter}: expected an integer");

    private void Resources(string name, Quantities quantities) => Resources(name, new Portion(quantities, default));

    private void Resources(string name, Portion portion) => Object(name, () =>
    {
        Numbers(ResourceMessages.Scalars(portion.Quantities));
        if (!portion.Ports.IsEmpty)
        {
            json.WriteString(ResourceMessages.Ports, portion.Ports.ToString());
        }
    });

    private void Numbers(IEnumerable<(string Name, double Value)> numbers)
    {
        foreach ((string name, double value) in numbers)
        {
            json.WriteNumber(name, value);
        }
    }

    private void Object(Action fields)
    {
        json.WriteStartObject();
        fields();
        json.WriteEndObject();
    }

    private void Object(string name, Action fields)
    {
        json.WritePropertyName(name);
        Object(fields);
    }

    private void Objects<T>(string name, IEnumerable<T> all, Action<T> fields) => List(name, all, each => Object(() => fields(each)));

    private void Strings(string name, IEnumerable<string> all) => List(name, all, json.WriteStringValue);

    private void MessageList(string? name, IEnumerable<IMessage> all) => List(name, all, each => Message(null, each));

    private void Message(string? name, IMessage? message)
    {
        if (message is not null)
        {
            Name(name);
            json.WriteRawValue(MesosCodec.Json.Write(message), skipInputValidation: true);
        }
    }

    private void List<T>(string? name, IEnumerable<T> all, Action<T> write)
    {
        Name(name);
        json.WriteStartArray();
        foreach (T each in all)
        {
            write(each);
        }
        json.WriteEndArray();
    }

    private void Name(string? name)
    {
        if (name is not null)
        {
            json.WritePropertyName(name);
        }
    }
}
