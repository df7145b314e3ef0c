// A framework that runs each line of a file as a shell command somewhere in the cluster. It exits with 0 if all of them succeed.
using BatchFramework;
using Skep.Mesos;
using Skep.Mesos.Scheduler;
using Kind = Skep.Mesos.Scheduler.Call.Types.Type;

const double Cpus = 0.25, MemoryMiB = 64;
if (args is not ([_, _] or [_, _, _]) || !File.Exists(args[1]))
{
    Console.Error.WriteLine("usage: [SKEP_LOGIN=USER:PASSWORD] BatchFramework http://MANAGER:5050[,…] FILE [ROLE]; the file must exist");
    return 2;
}

var waiting = new Queue<string>(File.ReadLines(args[1]).Select(line => line.Trim()).Where(line => line is not ("" or ['#', ..])));
var launched = new Dictionary<string, string>(); // command lines by task ID
int failed = 0;

// With a failover timeout, the tasks keep running while the framework finds the new leader.
var info = new FrameworkInfo { Name = "batch", User = "nobody", Role = args.ElementAtOrDefault(2) ?? "*", FailoverTimeout = 60 };
using var master = new MasterConnection(args[0].Split(','), Environment.GetEnvironmentVariable("SKEP_LOGIN"), info);
await foreach (Event next in master.EventsAsync())
{
    switch (next.Type)
    {
        case Event.Types.Type.Subscribed:
            // An ACCEPT may have been lost in a failover. Reconciliation reports such tasks as TASK_LOST.
            IEnumerable<TaskOnAgent> tasks = launched.Keys.Select(id => new TaskOnAgent { TaskId = MesosId.Of(id) });
            await master.CallAsync(new() { Type = Kind.Reconcile, Reconcile = new() { Tasks = { tasks } } });
            break;
        case Event.Types.Type.Offers:
            foreach (Offer offer in next.Offers.Offers_)
            {
                await AcceptAsync(offer);
            }
            break;
        case Event.Types.Type.Update:
            await HandleUpdateAsync(next.Update.Status);
            break;
        case Event.Types.Type.Error:
            Console.Error.WriteLine($"Error: {next.Error.Message}");
            return 2;
    }
    if (waiting.Count + launched.Count == 0 && await master.CallAsync(new() { Type = Kind.Teardown }))
    {
        break;
    }
}
return failed == 0 ? 0 : 1;

// Launches as many commands as fit. An ACCEPT without tasks declines the offer.
async Task AcceptAsync(Offer offer)
{
    double Free(string name) => offer.Resources.FirstOrDefault(r => r.Name == name && r.Role == "*")?.Scalar.Value ?? 0;
    bool runsProcesses = offer.Attributes.Any(a => a is { Name: "skep.processes", Text.Value: "yes" });
    var launch = new Operation { Type = Operation.Types.Type.Launch, Launch = new() };
    for (double slots = Math.Min(Free("cpus") / Cpus, Free("mem") / MemoryMiB); runsProcesses && slots >= 1 && waiting.Count > 0; slots--)
    {
        string id = Guid.NewGuid().ToString();
        launch.Launch.TaskInfos.Add(new TaskInfo
        {
            Name = "command",
            TaskId = MesosId.Of(id),
            AgentId = offer.AgentId,
            Resources = { Scalar("cpus", Cpus), Scalar("mem", MemoryMiB) },
            Command = new() { Value = launched[id] = waiting.Dequeue() },
        });
    }
    await master.CallAsync(new() { Type = Kind.Accept, Accept = new() { OfferIds = { offer.Id }, Operations = { launch } } });
}

async Task HandleUpdateAsync(StatusUpdate status)
{
    // Updates are delivered at least once.
    if (status.State is not (RunState.TaskStaging or RunState.TaskStarting or RunState.TaskRunning)
        && launched.Remove(status.TaskId.Value, out string? command))
    {
        if (status.State == RunState.TaskLost)
        {
            waiting.Enqueue(command);
            await master.CallAsync(new() { Type = Kind.Revive });
        }
        else
        {
            failed += status.State == RunState.TaskFinished ? 0 : 1;
            Console.WriteLine(status.State == RunState.TaskFinished ? $"done: {command}" : $"failed: {command} ({status.Message})");
        }
    }
    if (status.HasUuid)
    {
        var seen = new Acknowledge { AgentId = status.AgentId, TaskId = status.TaskId, Uuid = status.Uuid };
        await master.CallAsync(new() { Type = Kind.Acknowledge, Acknowledge = seen });
    }
}

static AgentResource Scalar(string name, double value) => new() { Name = name, Type = ValueKind.Scalar, Scalar = new() { Value = value } };
