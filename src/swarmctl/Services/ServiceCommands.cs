using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Specs;
using Skep.Specs.Flags;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Tasks;
using Swarmctl.Why;

namespace Swarmctl.Services;

/// <summary><c>swarmctl service …</c></summary>
internal static class ServiceCommands
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID");
    private static readonly Argument<string[]> ImageAndCommand = CommandFactory.Words("image [command] [arg...]");
    private static readonly Option<bool> AllTasks = CommonFlags.AllTasks();

    public static Command All() => CommandFactory.Group(
        "service", "Manage services, which keep their tasks running",
        CommandFactory.Make("create", "Create a service", CreateAsync, [ImageAndCommand, .. ServiceOptions.ForCreate]),
        HistoryCommand.Make(),
        CommandFactory.Make("inspect", "Inspect a service", InspectAsync, Words, AllTasks),
        ServiceLogs.Command(),
        CommandFactory.Make("ls", "List services", ListAsync, ServiceList.Filter, ServiceList.Quiet, WideColumns.Flag),
        RolloutCommands.Promote(),
        CommandFactory.Make("ps", "List the tasks of services", ListTasksAsync, Words, TaskHistory.Filter, TaskHistory.Quiet),
        RebalanceCommand.Make(),
        RemoveCommand.Make("Remove a service", Words, "service ID missing", RemoveAsync),
        RestartCommand.Make(),
        RolloutCommands.Revisions(),
        RolloutCommands.RollBack(),
        RunCommand.Make(),
        ScaleCommand.Make(),
        CommandFactory.Make("update", "Update a service", UpdateAsync, [Words, .. ServiceOptions.ForUpdate]),
        CommandFactory.Make(
            "why", "Explain what a service is waiting for, and how to fix it", WhyCommands.ServiceAsync(Words), Words)).Alias("svc");

    private static async Task CreateAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s);
        GivenFlags flags = s.ReadFlags();
        string[] positional = s.Flags.GetValue(ImageAndCommand) ?? [];
        SpecBuilder.AddPositional(flags, positional);
        if (positional.Contains(PlannedChange.DryRun.Name) && !s.Flags.GetValue(PlannedChange.DryRun))
        {
            s.Around.Warn("--dry-run follows the image or command, so it is passed to the task and the service is created");
        }
        bool process = SpecBuilder.IsProcess(flags);
        if (!flags.Has(ServiceFlags.Name) || !(process || flags.Has(ServiceFlags.Image)))
        {
            throw new UserException("--name and --image are mandatory (or --name and --command with --runtime process)");
        }
        if (process && !flags.Has(ServiceFlags.Command) && !flags.Has(ServiceFlags.Entrypoint))
        {
            throw new UserException("--command is mandatory with --runtime process");
        }

        ServiceSpec spec = SpecBuilder.NewSpec();
        await SpecMerge.MergeAsync(s, flags, spec, ct);
        EngineApiMounts.Restrict(spec); // a leader of an earlier release would store the bind as it is
        await new ImagePin(s, ServiceFlags.NoResolveImage.Name).ApplyAsync(flags, spec, present: null, ct);
        if (s.Flags.GetValue(PlannedChange.DryRun))
        {
            await PlannedChange.ShowAsync(s, null, spec, ct);
            return;
        }
        Service service = await PlannedChange.CommitAsync(
            s, null, spec, async () => (await s.Control.CreateServiceAsync(new() { Spec = spec }, cancellationToken: ct)).Service, ct);
        s.Output.WriteLine(service.Id);
        await ServiceProgress.FollowAsync(s, [service], wait, ct);
    }

    private static async Task UpdateAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s);
        string name = s.One(Words, "service ID missing");
        GivenFlags flags = s.ReadFlags();
        bool rollback = flags.Switch(ServiceFlags.RollbackNow, false);
        var pin = new ImagePin(s, ServiceFlags.NoResolveImage.Name);
        if (s.Flags.GetValue(PlannedChange.DryRun))
        {
            Service stored = rollback
                ? throw new UserException("--dry-run cannot be combined with --rollback")
                : await s.ServiceAsync(name, ct);
            ServiceSpec wanted = stored.Spec.Clone();
            await SpecMerge.MergeAsync(s, flags, wanted, ct);
            await pin.ApplyAsync(flags, wanted, stored.Spec.Task?.Container?.Image, ct);
            await PlannedChange.ShowAsync(s, stored, wanted, ct);
            return;
        }
        Service updated = await ServiceChange.MakeAsync(
            s,
            name,
            async spec =>
            {
                ServiceSpec before = spec.Clone();
                await SpecMerge.MergeAsync(s, flags, spec, ct);
                await pin.ApplyAsync(flags, spec, before.Task?.Container?.Image, ct);
                if (!rollback && spec.Equals(before) && !ServiceFlags.ChangesEntries(flags))
                {
                    throw new UserException("no changes detected");
                }
                if (rollback && !spec.Equals(before))
                {
                    throw new UserException(
                        "--rollback restores the spec before the last update and cannot be combined with other changes");
                }
            },
            ct);
        if (rollback)
        {
            updated = await ServiceChange.RollBackAsync(s, updated.Id, ct);
        }
        s.Output.WriteLine(updated.Id);
        await ServiceProgress.FollowAsync(s, [updated], wait, ct);
    }

    private static Task ListAsync(Session s, CancellationToken ct) => ServiceList.WriteAsync(
        s,
        async () => (await s.Control.ListServicesAsync(new(), cancellationToken: ct)).Services,
        ["ID", "Name", "Image", "Replicas"],
        static (x, count) => [x.Id, x.Spec?.Annotations?.Name, RuntimeText.Image(x.Spec?.Task), count],
        ct);

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        Service service = await s.ServiceAsync(s.One(Words, "service ID missing"), ct);
        if (s.Json)
        {
            s.WriteJson(service);
            return;
        }
        RepeatedField<SwarmTask> tasks = (await s.Control
            .ListTasksAsync(new() { Filters = new() { ServiceIds = { service.Id } } }, cancellationToken: ct)).Tasks;
        List<(string, string)> networks = [];
        foreach (string id in SpecReferences.NetworksOf(service.Spec).Select(n => n.Target).Distinct())
        {
            networks.Add((id, await s.Names.NetworkAsync(id, ct)));
        }
        s.Output.Write(ServiceSummary.Of(service, (await ServiceCount.ReadAsync(s, [service], ct))[service.Id], networks, s.Now));
        if (tasks.Count > 0)
        {
            s.Output.WriteLine();
            await TaskTable.WriteAsync(s, tasks, s.Flags.GetValue(AllTasks), ct);
        }
    }

    private static async Task ListTasksAsync(Session s, CancellationToken ct)
    {
        Filters filters = TaskHistory.Filter.Read(s);
        List<Service> services = [];
        await s.EachAsync(s.Some(Words, "service ID missing"), async name => services.Add(await s.ServiceAsync(name, ct)));
        var within = new ListTasksRequest.Types.Filters { ServiceIds = { services.Select(static x => x.Id) } };
        if (within.ServiceIds.Count > 0)
        {
            await TaskHistory.WriteAsync(s, await TaskQuery.FindAsync(s, filters, within, ct), ct);
        }
        foreach (Service service in s.Json || s.Flags.GetValue(TaskHistory.Quiet) ? [] : services)
        {
            await ScheduleText.WriteAsync(s, service, ct);
        }
    }

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        Service service = await s.ServiceAsync(name, ct);
        await s.Control.RemoveServiceAsync(new() { ServiceId = service.Id }, cancellationToken: ct);
        return service.Id;
    }
}
