using Skep.V1;

namespace Skep.Api;

/// <summary><see cref="UsageFigures"/> as a value to calculate with. NaN means that a metric was not measured.</summary>
public readonly record struct UsageSample(
    double Cpu,
    double Memory,
    double Read,
    double Written,
    double Received,
    double Transmitted,
    double Requests = double.NaN,
    double Errors = double.NaN)
{
    /// <summary>The number of metrics.</summary>
    public const int Count = 8;

    /// <summary>The number of the first metrics, which nodes measure.</summary>
    public const int CountOfNodes = 6;

    /// <summary>Nothing was measured.</summary>
    public static readonly UsageSample None = new(double.NaN, double.NaN, double.NaN, double.NaN, double.NaN, double.NaN);

    // An upper bound on any real measurement, small enough that sums stay finite.
    private const double Largest = 1e18;

    /// <summary>The metrics in the order of the constructor.</summary>
    public double this[int index] => index switch
    {
        0 => Cpu,
        1 => Memory,
        2 => Read,
        3 => Written,
        4 => Received,
        5 => Transmitted,
        6 => Requests,
        7 => Errors,
        _ => throw new ArgumentOutOfRangeException(nameof(index)),
    };

    /// <summary>Reads a message. An impossible value counts as not measured.</summary>
    public static UsageSample Of(UsageFigures? m) => m is null ? None : new(
        Checked(m.HasCpuCores, m.CpuCores),
        Checked(m.HasMemoryBytes, m.MemoryBytes),
        Checked(m.HasDiskReadRate, m.DiskReadRate),
        Checked(m.HasDiskWriteRate, m.DiskWriteRate),
        Checked(m.HasNetworkReceiveRate, m.NetworkReceiveRate),
        Checked(m.HasNetworkTransmitRate, m.NetworkTransmitRate),
        Checked(m.HasRequestRate, m.RequestRate),
        Checked(m.HasErrorRate, m.ErrorRate));

    /// <summary>Whether a number can be the result of a measurement.</summary>
    public static bool IsPossible(double metric) => metric is >= 0 and <= Largest;

    /// <summary>Adds two values, ignoring one that was not measured.</summary>
    public static double Sum(double a, double b) => double.IsNaN(a) ? b : double.IsNaN(b) ? a : a + b;

    /// <summary>Adds the measured values, metric by metric.</summary>
    public UsageSample Plus(in UsageSample other) => new(
        Sum(Cpu, other.Cpu),
        Sum(Memory, other.Memory),
        Sum(Read, other.Read),
        Sum(Written, other.Written),
        Sum(Received, other.Received),
        Sum(Transmitted, other.Transmitted),
        Sum(Requests, other.Requests),
        Sum(Errors, other.Errors));

    /// <summary>Creates a message; null if nothing was measured.</summary>
    public UsageFigures? ToMessage()
    {
        if (this == None)
        {
            return null;
        }
        var message = new UsageFigures();
        Set(Cpu, static (m, metric) => m.CpuCores = metric);
        Set(Memory, static (m, metric) => m.MemoryBytes = metric);
        Set(Read, static (m, metric) => m.DiskReadRate = metric);
        Set(Written, static (m, metric) => m.DiskWriteRate = metric);
        Set(Received, static (m, metric) => m.NetworkReceiveRate = metric);
        Set(Transmitted, static (m, metric) => m.NetworkTransmitRate = metric);
        Set(Requests, static (m, metric) => m.RequestRate = metric);
        Set(Errors, static (m, metric) => m.ErrorRate = metric);
        return message;

        void Set(double metric, Action<UsageFigures, double> set)
        {
            if (!double.IsNaN(metric))
            {
                set(message, metric);
            }
        }
    }

    private static double Checked(bool isThere, double metric) => isThere && IsPossible(metric) ? metric : double.NaN;
}
