using Google.Protobuf;
using Skep.Api;
using Skep.Mesos;
using Skep.Scheduling;
using Skep.Specs;

namespace Skep.Offers.Holdings;

/// <summary>Converts between bundles and Mesos's lists of resources.</summary>
internal static class ResourceMessages
{
    public const string Cpus = "cpus";
    public const string Memory = "mem";
    public const string Disk = "disk";
    public const string Gpus = "gpus";
    public const string Ports = "ports";

    public const int MaxInList = 64;
    public const int MaxPorts = 1_024;

    // So that no sum overflows.
    private const double MaxCpus = 1e6;
    private const double MaxMebibytes = 1e9;
    private const int LargestKeyBytes = 2_048;

    /// <param name="refined">Whether the reader has the capability RESERVATION_REFINEMENT.</param>
    /// <param name="allocatedTo">The role for <c>allocation_info</c>; null to leave that out.</param>
    public static List<AgentResource> Write(Bundle bundle, bool refined = true, string? allocatedTo = null)
    {
        var all = new List<AgentResource>(4);
        AllocationInfo? allocation = allocatedTo is null ? null : new() { Role = allocatedTo };
        Add(null, bundle.Unreserved);
        foreach ((ReservedFor key, Portion portion) in bundle.Reserved)
        {
            Add(key, portion);
        }
        return all;

        void Add(ReservedFor? key, Portion portion)
        {
            foreach (AgentResource resource in Unmarked(portion))
            {
                resource.AllocationInfo = allocation;
                Mark(resource, key, refined);
                all.Add(resource);
            }
        }
    }

    /// <summary>Quantities under Mesos's names and in its units.</summary>
    public static (string Name, double Value)[] Scalars(Quantities q) =>
    [
        (Cpus, MesosUnits.Cpus(q.NanoCpus)), (Memory, MesosUnits.Mebibytes(q.MemoryBytes)), (Disk, MesosUnits.Mebibytes(q.DiskBytes)),
        (Gpus, q.Gpus),
    ];

    /// <summary>Reads a list in either form.</summary>
    /// <exception cref="FormatException">A resource is wrong, or of a kind that Skep does not have.</exception>
    public static Bundle Read(IReadOnlyCollection<AgentResource> resources)
    {
        if (resources.Count > MaxInList)
        {
            throw new FormatException($"the list has {resources.Count} resources; at most {MaxInList} are allowed");
        }
        Bundle sum = Bundle.Empty;
        foreach (AgentResource resource in resources)
        {
            Portion portion = PortionOf(resource);
            if (!portion.Ports.IsEmpty && !(sum.Whole.Ports - portion.Ports).Equals(sum.Whole.Ports))
            {
                throw new FormatException($"some of the ports {portion.Ports} are listed twice");
            }
            sum += Bundle.Of(KeyOf(resource), portion);
        }
        return sum.Whole.Ports.Count <= MaxPorts
            ? sum
            : throw new FormatException($"the list has {sum.Whole.Ports.Count} ports; at most {MaxPorts} are allowed");
    }

    /// <summary>Reads a number of CPUs, or of MiB for other names.</summary>
    /// <exception cref="FormatException">It is negative, too large, or not a number.</exception>
    public static long Amount(string name, double value)
    {
        double max = name is Cpus or Gpus ? MaxCpus : MaxMebibytes;
        return !(value >= 0 && value <= max) ? throw new FormatException($"{name} is {value}: expected a number from 0 to {max}")
            : name == Cpus ? MesosUnits.NanoCpus(value)
            : name != Gpus ? MesosUnits.Bytes(value)
            : double.IsInteger(value) ? (long)value
            : throw new FormatException($"gpus is {value}: expected an integer");
    }

    private static IEnumerable<AgentResource> Unmarked(Portion portion)
    {
        foreach ((string name, double value) in Scalars(portion.Quantities))
        {
            if (value > 0)
            {
                yield return new() { Name = name, Type = ValueKind.Scalar, Scalar = new() { Value = value } };
            }
        }
        if (!portion.Ports.IsEmpty)
        {
            IEnumerable<ValueRange> spans = portion.Ports.Spans.Select(s => new ValueRange { Begin = (ulong)s.First, End = (ulong)s.Last });
            yield return new() { Name = Ports, Type = ValueKind.Ranges, Ranges = new() { Range = { spans } } };
        }
    }

    private static void Mark(AgentResource resource, ReservedFor? key, bool refined)
    {
        ReservationInfo? info = key is null ? null : new() { Labels = key.Labels.IsEmpty ? null : Labels.Parser.ParseFrom(key.Labels) };
        if (key is { Principal.Length: > 0 })
        {
            info!.Principal = key.Principal;
        }
        if (!refined)
        {
            (resource.Role, resource.Reservation) = (key?.Role ?? RolePaths.OfFrameworks, info);
        }
        else if (info is not null)
        {
            (info.Role, info.Type) = (key!.Role, ReservationInfo.Types.Type.Dynamic);
            resource.Reservations.Add(info);
        }
    }

    private static Portion PortionOf(AgentResource resource)
    {
        if (resource.Disk is not null || resource.Revocable is not null || resource.Shared is not null)
        {
            throw new FormatException("Skep has no persistent volumes, and no revocable or shared resources");
        }
        if (resource is { Name: Ports, Type: ValueKind.Ranges, Ranges: { } ranges })
        {
            return ranges.Range.FirstOrDefault(static r => r.Begin > r.End || r.End > PortSet.LastPort) is { } wrong
                ? throw new FormatException($"{wrong.Begin}-{wrong.End} is not a valid port range")
                : new(default, PortSet.Of(ranges.Range.Select(static r => new PortSpan((int)r.Begin, (int)r.End))));
        }
        if (resource is not { Name: Cpus or Memory or Disk or Gpus, Type: ValueKind.Scalar, Scalar: { } scalar })
        {
            throw new FormatException(
                $"the resource '{UserText.Short(resource.Name)}' is unknown or has no value: expected cpus, mem, disk or gpus as SCALAR, "
                + "or ports as RANGES");
        }
        long amount = Amount(resource.Name, scalar.Value);
        return new(new(Of(Cpus), Of(Memory), Of(Disk), Of(Gpus)), default);

        long Of(string name) => resource.Name == name ? amount : 0;
    }

    private static ReservedFor? KeyOf(AgentResource resource)
    {
        (string role, ReservationInfo? info) = resource.Reservations switch
        {
            [] => (resource.Role, resource.Reservation),
            [var one] => (one.Role, one),
            _ => throw new FormatException("Skep does not refine reservations: expected one at most"),
        };
        if (role is "" or RolePaths.OfFrameworks)
        {
            return info is null ? null : throw new FormatException("a reservation needs a role other than *");
        }
        var key = new ReservedFor(role, info?.Principal ?? "", info?.Labels?.ToByteString() ?? ByteString.Empty);
        return RolePaths.Fault(role) is { } fault ? throw new FormatException(fault)
            : System.Text.Encoding.UTF8.GetByteCount(key.Principal) + key.Labels.Length > LargestKeyBytes
            ? throw new FormatException($"the principal and labels of a reservation may have at most {LargestKeyBytes} bytes")
            : key;
    }
}
