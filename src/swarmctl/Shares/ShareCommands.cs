using System.CommandLine;
using System.Globalization;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Notations;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.Shares.SharesClient;

namespace Swarmctl.Shares;

/// <summary><c>swarmctl share …</c>: how teams and frameworks share the cluster.</summary>
internal static class ShareCommands
{
    private const string NoLimit = "none";

    private static readonly Argument<string[]> Name = CommandFactory.Words("SHARE");
    private static readonly Option<string> Weight = CommonFlags.Text(
        "--weight", "Weight relative to other shares when resources are scarce (default 1)", "number");
    private static readonly Option<string> LimitCpu = CommonFlags.Text("--limit-cpu", "Maximum CPUs that its tasks may reserve, or none");
    private static readonly Option<string> LimitMemory = CommonFlags.Text(
        "--limit-memory", "Maximum memory that its tasks may reserve (e.g. 32g), or none");
    private static readonly Option<string> KeepCpu =
        CommonFlags.Text("--guarantee-cpu", "CPUs that other shares cannot reserve").Alias("--keep-cpu");
    private static readonly Option<string> KeepMemory =
        CommonFlags.Text("--guarantee-memory", "Memory that other shares cannot reserve (e.g. 8g)").Alias("--keep-memory");

    private static readonly Option<bool> Preempt = new("--preempt")
    {
        Description = "Let its waiting tasks stop tasks of shares that hold more than is fair; --preempt=false turns it off",
    };

    public static Command All() => CommandFactory.Group(
        "share", $"Manage fair shares and quotas for teams and frameworks. A service selects its share with the label {RolePaths.Label}",
        CommandFactory.Make("ls", "List shares with their reservations and limits", ListAsync),
        RemoveCommand.Make("Reset a share's weight and limits; its tasks keep running", Name, "expected the name of a share", RemoveAsync),
        CommandFactory.Make(
            "set", "Set a share's weight, limits and guarantees", SetAsync, Name, Weight, LimitCpu, LimitMemory, KeepCpu, KeepMemory,
            Preempt)).Alias("role");

    private static async Task SetAsync(Session s, CancellationToken ct)
    {
        var request = new SetShareRequest
        {
            Name = s.One(Name, "expected the name of a share"),
            Weight = s.Has(Weight) ? WeightOf(s.Flags.GetValue(Weight)!) : null,
            LimitNanoCpus = Amount(s, LimitCpu, Cpus, none: -1),
            LimitMemoryBytes = Amount(s, LimitMemory, Memory, none: -1),
            KeepNanoCpus = Amount(s, KeepCpu, Cpus, none: 0),
            KeepMemoryBytes = Amount(s, KeepMemory, Memory, none: 0),
            Preempts = s.Has(Preempt) ? s.Flags.GetValue(Preempt) : null,
        };
        if (request.Equals(new() { Name = request.Name }))
        {
            throw new UserException(
                "nothing to set: expected --weight, --limit-cpu, --limit-memory, --guarantee-cpu, --guarantee-memory or --preempt");
        }
        RoleSetting setting = await ClientOf(s).SetAsync(request, cancellationToken: ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(setting) : setting.Name);
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        ListSharesResponse all = await ClientOf(s).ListAsync(new(), cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(all.Roles);
            return;
        }
        TabText table = TabText.ForList().Header("Role", "Weight", "CPUs", "Memory", "Share", "Kept");
        foreach (RoleShare role in all.Roles)
        {
            RoleSetting set = role.Setting;
            string[] kept =
            [
                set.KeepNanoCpus > 0 ? UserText.Count(set.KeepNanoCpus / 1e9, "CPU") : "",
                set.KeepMemoryBytes > 0 ? ByteSizes.Format(set.KeepMemoryBytes) : "",
                set.Preempts ? "preempts" : "",
            ];
            table.Line(string.Join(
                '\t',
                set.Name.Length == 0 ? "(no role)" : set.Name,
                set.Weight.ToString(CultureInfo.InvariantCulture),
                Cpus(role.UsedNanoCpus) + (set.LimitNanoCpus is { } cpus ? $" of {Cpus(cpus)}" : ""),
                ByteSizes.Format(role.UsedMemoryBytes) + (set.LimitMemoryBytes is { } bytes ? $" of {ByteSizes.Format(bytes)}" : ""),
                $"{role.Share * 100:0}%",
                string.Join(", ", kept.Where(static part => part.Length > 0))));
        }
        s.Output.Write(table);
    }

    public static string Cpus(long nanoCpus) => (nanoCpus / 1e9).ToString("0.###", CultureInfo.InvariantCulture);

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        await ClientOf(s).RemoveAsync(new() { Name = name }, cancellationToken: ct);
        return name;
    }

    private static double WeightOf(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double weight)
            ? weight
            : throw new UserException($"invalid argument \"{text}\" for --weight: expected a number such as 0.5 or 2");

    private static long Cpus(Session s, Option<string> flag) => s.Parse(flag, ResourceSyntax.ParseCpus);

    // Less than 1 MiB means a forgotten unit. As a limit, it would silently hold back every task of the share.
    private static long Memory(Session s, Option<string> flag) => s.Parse(flag, ResourceSyntax.ParseSize) switch
    {
        > 0 and < 1 << 20 => throw new UserException(
            $"invalid argument \"{s.Flags.GetValue(flag)}\" for {flag.Name}: that is less than 1 MiB; expected a size such as 512m or 32g"),
        var bytes => bytes,
    };

    // An unset variable in a script must not turn into a limit of 0.
    private static long? Amount(Session s, Option<string> flag, Func<Session, Option<string>, long> read, long none) =>
        !s.Has(flag) ? null
        : s.Flags.GetValue(flag) is "" ? throw new UserException($"{flag.Name} is empty: expected an amount, or {NoLimit}")
        : NoLimit.Equals(s.Flags.GetValue(flag), StringComparison.OrdinalIgnoreCase) ? none
        : read(s, flag);

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
