using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>The numbers of a <see cref="UsageRow"/>, as a value that adds up.</summary>
internal readonly record struct UsageTotal(UsageSample Used, Amounts Reserved, Amounts Limit, uint Tasks, uint MeasuredTasks)
{
    public static readonly UsageTotal Empty = new(UsageSample.None, default, default, 0, 0);

    public static bool Runs(SwarmTask task) => task.Status?.State == TaskState.Running;

    public static UsageTotal Of(SwarmTask task, in UsageSample used) => new(
        used,
        Amounts.Of(task.Spec?.Resources?.Reservations, unset: 0),
        Amounts.Of(task.Spec?.Resources?.Limits, unset: double.PositiveInfinity),
        Tasks: 1,
        MeasuredTasks: used == UsageSample.None ? 0u : 1u);

    public UsageTotal Plus(in UsageTotal other) => new(
        Used.Plus(other.Used),
        Reserved.Plus(other.Reserved),
        Limit.Plus(other.Limit),
        Tasks + other.Tasks,
        MeasuredTasks + other.MeasuredTasks);

    public UsageRow ToRow() => new()
    {
        Used = Used.ToMessage(),
        Reserved = Reserved.ToMessage(),
        Limit = Limit.ToMessage(),
        Tasks = Tasks,
        MeasuredTasks = MeasuredTasks,
    };
}

/// <summary>CPU and memory. Infinity means no limit, so that a sum has none if one of its parts has none.</summary>
internal readonly record struct Amounts(double NanoCpus, double MemoryBytes)
{
    public static Amounts Of(Resources? resources, double unset) =>
        new(resources?.NanoCpus > 0 ? resources.NanoCpus : unset, resources?.MemoryBytes > 0 ? resources.MemoryBytes : unset);

    public Amounts Plus(Amounts other) => new(NanoCpus + other.NanoCpus, MemoryBytes + other.MemoryBytes);

    public UsageAmounts ToMessage() => new()
    {
        CpuCores = double.IsFinite(NanoCpus) ? NanoCpus / 1e9 : 0,
        MemoryBytes = double.IsFinite(MemoryBytes) ? MemoryBytes : 0,
    };
}
