using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Services;
using LogSelector = Docker.Swarmkit.V1.LogSelector;
using Client = Skep.V1.Frameworks.FrameworksClient;

namespace Swarmctl.Shares;

/// <summary><c>swarmctl framework …</c>: Mesos frameworks, which receive resource offers.</summary>
internal static class FrameworkCommands
{
    private const string Missing = "expected the name or ID of a framework";

    private static readonly Argument<string[]> Words = CommandFactory.Words("FRAMEWORK");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display IDs");
    private static readonly Option<bool> WithRemoved = new("--all", "-a") { Description = "Also show recently removed frameworks" };

    public static Command All() => CommandFactory.Group(
        "framework", "Manage Mesos frameworks (swarmd --offers)",
        CommandFactory.Make("inspect", "Show a framework with its tasks, and explain its offers", InspectAsync, Words),
        ServiceLogs.Command("Obtain log output from the newest tasks of a framework", Words, SelectAsync),
        CommandFactory.Make("ls", "List frameworks", ListAsync, WithRemoved, Quiet),
        CommandFactory.Make("teardown", "Remove frameworks and kill their tasks", TeardownAsync, Words));

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        ListFrameworksResponse all = await ClientOf(s).ListAsync(
            new() { WithRemoved = s.Flags.GetValue(WithRemoved) }, cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(all.Frameworks);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            all.Frameworks.ToList().ForEach(f => s.Output.WriteLine(f.Id));
            return;
        }
        TabText table = TabText.ForList().Header("ID", "Name", "Roles", "State", "Tasks", "CPUs", "Memory", "Offers");
        foreach (FrameworkRow f in all.Frameworks)
        {
            table.Line(string.Join(
                '\t',
                f.Id,
                UserText.Short(f.Name),
                string.Join(',', f.Roles),
                WireNames.Of(f.State),
                f.TaskCount,
                ShareCommands.Cpus(f.UsedNanoCpus),
                ByteSizes.Format(f.UsedMemoryBytes),
                f.OfferCount));
        }
        s.Output.Write(table);
    }

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        FrameworkRow f = await ClientOf(s).InspectAsync(new() { Framework = s.One(Words, Missing) }, cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(f);
            return;
        }
        TabText text = TabText.ForObject()
            .Line($"ID\t: {f.Id}")
            .Line($"Name\t: {UserText.Short(f.Name)}")
            .Line($"State\t: {WireNames.Of(f.State)}")
            .Line($"Roles\t: {string.Join(", ", f.Roles)}")
            .LineIf("Login", f.Login)
            .LineIf("User", UserText.Short(f.User))
            .Line($"Failover Timeout\t: {GoDuration.Format(TimeSpan.FromSeconds(f.FailoverTimeoutSeconds))}")
            .Line($"Created\t: {HumanTime.Ago(f.CreatedAt, s.Now)}")
            .Line($"Tasks Hold\t: {UserText.Count(f.UsedNanoCpus / 1e9, "CPU")}, {ByteSizes.Format(f.UsedMemoryBytes)}");
        f.Reasons.ToList().ForEach(reason => text.LineIf("Offers", reason));
        s.Output.Write(text);
        if (f.Tasks.Count > 0)
        {
            s.Output.WriteLine();
            s.Output.Write(TableOf(f.Tasks));
        }
    }

    private static async Task<LogSelection> SelectAsync(Session s, CancellationToken ct)
    {
        FrameworkRow f = await ClientOf(s).InspectAsync(new() { Framework = s.One(Words, Missing) }, cancellationToken: ct);
        return f.Tasks.Count > 0
            ? new() { Request = { TaskIds = { f.Tasks.Select(static task => task.Id) } } }
            : throw new UserException($"framework {f.Id} has no tasks");
    }

    private static TabText TableOf(IEnumerable<FrameworkTaskRow> tasks)
    {
        TabText table = TabText.ForList().Header("Task ID", "Name", "Mesos Task ID", "State", "Node", "Message");
        foreach (FrameworkTaskRow task in tasks)
        {
            string state = task.State + (task.AwaitsAcknowledgement ? " (an update is not acknowledged)" : "");
            table.Line(string.Join('\t', task.Id, task.Name, task.FrameworkTaskId, state, task.NodeName, OneLine.Of(task.Message)));
        }
        return table;
    }

    private static Task TeardownAsync(Session s, CancellationToken ct) => s.EachAsync(s.Some(Words, Missing), async name =>
    {
        FrameworkRow removed = await ClientOf(s).TeardownAsync(new() { Framework = name }, cancellationToken: ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(removed) : removed.Id);
    });

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
