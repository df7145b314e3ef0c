using System.Globalization;
using Skep.Api;
using Skep.V1;
using Swarmctl.Output;
using By = Skep.V1.UsageTopRequest.Types.By;

namespace Swarmctl.Top;

/// <summary>The text of <c>swarmctl top</c>.</summary>
internal static class UsageTable
{
    private const string Absent = "-";

    public static string Of(UsageTopResponse top, By by, bool showsIds)
    {
        string limit = by == By.Node ? "Capacity" : "Limit";
        TabText table = TabText.ForList().Header(
            by.ToString(), by == By.Task ? "Node" : "Tasks", "CPU", "Reserved", limit, "Memory", "Reserved", limit,
            "Read/s", "Write/s", "Net In/s", "Net Out/s");
        foreach (UsageRow row in top.Rows)
        {
            var used = UsageSample.Of(row.Used);
            table.Line(string.Join(
                '\t',
                OneLine.Of(showsIds ? row.Id : row.Name),
                by == By.Task ? OneLine.Of(showsIds ? row.NodeId : row.NodeName) : $"{row.Tasks}",
                Cores(used.Cpu), Cores(IfSet(row.Reserved?.CpuCores)), Cores(IfSet(row.Limit?.CpuCores)),
                Bytes(used.Memory), Bytes(IfSet(row.Reserved?.MemoryBytes)), Bytes(IfSet(row.Limit?.MemoryBytes)),
                Bytes(used.Read), Bytes(used.Written), Bytes(used.Received), Bytes(used.Transmitted)));
        }
        return table.ToString();
    }

    /// <summary>One line about all rows, including those that are not shown.</summary>
    public static string Summary(UsageTopResponse top)
    {
        var used = UsageSample.Of(top.Sum.Used);
        return $"{top.Rows.Count} of {top.Total} shown. Total: CPU {Cores(used.Cpu)}, memory {Bytes(used.Memory)}; "
            + $"{top.Sum.MeasuredTasks} of {top.Sum.Tasks} tasks measured.";
    }

    private static double IfSet(double? amount) => amount > 0 ? amount.Value : double.NaN;

    private static string Cores(double cores) => double.IsNaN(cores) ? Absent : cores.ToString("0.00", CultureInfo.InvariantCulture);

    private static string Bytes(double bytes) => double.IsNaN(bytes) ? Absent : ByteSizes.Format((long)bytes);
}
