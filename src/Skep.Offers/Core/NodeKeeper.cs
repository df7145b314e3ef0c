using Docker.Swarmkit.V1;
using Skep.Mesos;
using Skep.Mesos.Operators;
using Skep.Mesos.Scheduler;
using Skep.Offers.Holdings;

namespace Skep.Offers.Core;

/// <summary>Follows the nodes through the store, and the ports that services publish on all of them.</summary>
internal sealed class NodeKeeper(Books books, TaskKeeper tasks, Reservations reservations)
{
    private readonly Dictionary<string, PortSet> _ingressByService = new(StringComparer.Ordinal);

    public void Put(Node node)
    {
        var facts = new NodeFacts(node);
        books.NeedsRound = true;
        if (!books.Nodes.TryGetValue(node.Id, out NodeBook? book))
        {
            books.Allocator.Add((books.Nodes[node.Id] = book = new NodeBook(node)).Agent);
            AnnounceAdded(book);
            return;
        }
        (NodeFacts before, book.Facts) = (book.Facts, facts);
        if (book.Agent.Refusals.Any && !before.Attributes.SequenceEqual(facts.Attributes))
        {
            book.Agent.Refusals.Clear();
            book.Agent.Touch();
        }
        if (facts.IsDown && !before.IsDown)
        {
            AnnounceLost(book);
        }
        else if (before.IsDown && !facts.IsDown)
        {
            AnnounceAdded(book);
        }
        if (facts.IsDown != before.IsDown || facts.IsDrained != before.IsDrained)
        {
            book.Tasks.ToList().ForEach(task => tasks.NoteNode(task, facts.IsDown));
        }
    }

    public void Remove(string nodeId)
    {
        if (!books.Nodes.Remove(nodeId, out NodeBook? book))
        {
            return;
        }
        if (!book.Facts.IsDown)
        {
            AnnounceLost(book);
        }
        books.Allocator.Remove(book.Agent);
        book.Tasks.ToList().ForEach(task => tasks.NoteNode(task, isDown: true));
        book.ReservationKeys.Values.ToList().ForEach(reservations.Remove);
    }

    /// <summary>Records the ports of a service; it has no endpoint once it is removed.</summary>
    public void PutPorts(string serviceId, Endpoint? endpoint)
    {
        var ports = PortSet.Of(
            (endpoint?.Ports ?? []).Where(static p => p.PublishMode == PortConfig.Types.PublishMode.Ingress)
                .Select(static p => p.PublishedPort));
        _ingressByService.Remove(serviceId, out PortSet before);
        if (!ports.IsEmpty)
        {
            _ingressByService[serviceId] = ports;
        }
        if (!ports.Equals(before))
        {
            books.IngressPorts = before.IsEmpty
                ? books.IngressPorts + ports
                : PortSet.Of(_ingressByService.Values.SelectMany(s => s.Spans));
            books.NeedsRound = true;
        }
    }

    private void AnnounceAdded(NodeBook node)
    {
        if (books.Watchers.Listen)
        {
            NodeView view = NodeView.Of(node) with { Free = new(node.Facts.Total) };
            books.Watchers.Send(new() { Type = OperatorEvent.Types.Type.AgentAdded, AgentAdded = new() { Agent = view.ToMessage() } });
        }
    }

    private void AnnounceLost(NodeBook node)
    {
        books.Rescind(node.Agent.Offers);
        var id = MesosId.Of(node.Agent.Id);
        var failure = new Event { Type = Event.Types.Type.Failure, Failure = new() { AgentId = id } };
        foreach (Framework framework in books.Frameworks.Values)
        {
            framework.Send(failure);
        }
        books.Watchers.Send(new() { Type = OperatorEvent.Types.Type.AgentRemoved, AgentRemoved = new() { AgentId = id } });
    }
}
