using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Scheduling;

namespace Skep.Offers.Core;

/// <summary>A node as one of Mesos's agents. Immutable.</summary>
internal sealed class NodeFacts
{
    /// <summary>Where Mesos's agents listen. Clients expect a port, though Skep's nodes have none.</summary>
    public const int AgentPort = 5051;

    private const string PortsLabel = "skep.offers.ports";
    private static readonly PortSet UsualPorts = PortSet.Of([new PortSpan(31_000, 32_000)]);

    public NodeFacts(Node node)
    {
        Node = node;
        Resources has = node.Description?.Resources ?? new();
        GpuKind = has.Generic.Select(static r => r.NamedResourceSpec?.Kind ?? r.DiscreteResourceSpec?.Kind)
            .FirstOrDefault(static kind => kind?.Contains("gpu", StringComparison.OrdinalIgnoreCase) == true);
        long gpus = GpuKind is null ? 0 : new GenericAmounts(has.Generic).Free(GpuKind);

        // So that the sum over all nodes cannot overflow.
        long disk = ByteSizes.TryParse(Label(NodeTraits.DiskLabel), out long bytes) ? Math.Min(bytes, 1L << 48) : 0;
        Total = new(new Quantities(has.NanoCpus, has.MemoryBytes, disk, gpus).NotBelowZero(), PortsOf(Label(PortsLabel)));
    }

    public Node Node { get; }

    public Portion Total { get; }

    /// <summary>The kind of generic resource that stands for <c>gpus</c>; null if the node has none.</summary>
    public string? GpuKind { get; }

    public string Hostname => ObjectNames.Of(Node);

    public string Address => Node.Status?.Addr ?? "";

    public bool IsDown => Node.Status?.State == NodeStatus.Types.State.Down;

    public bool IsDrained => Node.Spec?.Availability == NodeSpec.Types.Availability.Drain;

    /// <summary>All offers of the node share it.</summary>
    public Url Url => field ??= new() { Scheme = "http", Address = new() { Hostname = Hostname, Ip = Address, Port = AgentPort } };

    /// <summary>The node's labels, and what it can run.</summary>
    public IReadOnlyList<AgentAttribute> Attributes => field ??=
    [
        Attribute("skep.containers", NodeTraits.HasEngine(Node.Description) ? "yes" : "no"),
        Attribute("skep.processes", NodeTraits.HasRuntime(Node.Description, NodeTraits.ProcessRuntime) ? "yes" : "no"),
        .. (Node.Spec?.Annotations?.Labels ?? []).Where(static label => !label.Key.StartsWith("skep.", StringComparison.Ordinal))
            .OrderBy(static label => label.Key, StringComparer.Ordinal).Select(static label => Attribute(label.Key, label.Value)),
    ];

    private static AgentAttribute Attribute(string name, string text) =>
        new() { Name = name, Type = ValueKind.Text, Text = new() { Value = text } };

    // A label that is not a range offers no ports, rather than some that its author did not mean.
    private static PortSet PortsOf(string? label) => label is null ? UsualPorts
        : label.Split('-') is [var from, var to]
            && ushort.TryParse(from, CultureInfo.InvariantCulture, out ushort first)
            && ushort.TryParse(to, CultureInfo.InvariantCulture, out ushort last) && first > 0 && first <= last
            ? PortSet.Of([new PortSpan(first, last)])
        : default;

    private string? Label(string name) =>
        Node.Spec?.Annotations?.Labels.GetValueOrDefault(name) ?? Node.Description?.Engine?.Labels.GetValueOrDefault(name);
}
