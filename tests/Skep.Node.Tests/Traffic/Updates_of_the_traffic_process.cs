using Google.Protobuf;
using Skep.Node.Traffic;
using Skep.Node.Traffic.Serving;
using Skep.V1;
using Kind = Skep.V1.TrafficItem.Types.Kind;

namespace Skep.Node.Tests.Traffic;

public sealed class Updates_of_the_traffic_process
{
    private static readonly Kind[] Kinds = [Kind.Name, Kind.DnsClient, Kind.Route, Kind.Certificate];

    private readonly AppliedItems _process = new();
    private readonly Dictionary<(Kind, string), TrafficItem> _served = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Bring_it_to_the_daemons_state_through_restarts_in_the_middle_of_an_update(int seed)
    {
        var random = new Random(seed);
        Dictionary<(Kind, string), TrafficItem> wanted = [];
        TrafficTable table = Load([]);
        bool isFirst = true, servesRoutes = true;
        for (int step = 0; step < 500; step++)
        {
            for (int changes = random.Next(8); changes > 0; changes--)
            {
                TrafficItem item = Item(Kinds[random.Next(Kinds.Length)], $"{random.Next(4)}", random.Next(3) * 400_000);
                wanted[(item.Kind, item.Key)] = item;
                table.Put([item]);
            }
            servesRoutes ^= random.Next(20) == 0;
            table.ServeRoutes(servesRoutes);
            List<TrafficUpdate> parts = table.Take(isFirst);
            isFirst = random.Next(10) == 0;
            if (isFirst)
            {
                Apply(parts.Take(random.Next(parts.Count)));
                _process.AbandonUpdate();
                table = Load(wanted.Values);
                continue;
            }

            Apply(parts);

            Assert.Equal(Describe(wanted.Values.Where(i => i.HasTask && (servesRoutes || i.Kind != Kind.Route))), Describe(_served.Values));
        }
    }

    [Fact]
    public void Change_no_route_and_load_no_certificate_again_after_a_restart_of_the_daemon()
    {
        TrafficItem[] items = [Item(Kind.Route, "shop", 1), Item(Kind.Certificate, "shop.test", 1)];
        Apply(Load(items).Take(isFirst: true));

        Assert.Empty(Load(items).Take(isFirst: true).SelectMany(_process.Apply));
    }

    [Fact]
    public void Keep_its_names_and_routes_until_a_daemon_without_a_saved_table_gets_one()
    {
        Apply(Load([Item(Kind.Route, "shop", 1), Item(Kind.Name, "db", 1)]).Take(isFirst: true));
        TrafficTable table = Load([], hasTable: false);

        Apply(table.Take(isFirst: true));
        Assert.Equal(2, _served.Count);

        table.Apply(new([], null, HasTable: true, NeedsDns: true, NeedsRelay: false));
        Apply(table.Take(isFirst: false));
        Assert.Empty(_served);
    }

    // A size of 0 removes it.
    private static TrafficItem Item(Kind kind, string key, int bytes) => bytes == 0
        ? new() { Kind = kind, Key = key }
        : new() { Kind = kind, Key = key, Task = UnsafeByteOperations.UnsafeWrap(new byte[bytes]) };

    private static List<string> Describe(IEnumerable<TrafficItem> items) =>
        [.. items.Select(static i => $"{i.Kind} {i.Key} {i.Task.Length}").Order()];

    private static TrafficTable Load(IEnumerable<TrafficItem> items, bool hasTable = true)
    {
        var table = new TrafficTable();
        table.Apply(new([.. items], null, hasTable, NeedsDns: true, NeedsRelay: false));
        return table;
    }

    private void Apply(IEnumerable<TrafficUpdate> parts)
    {
        foreach (TrafficItem change in parts.SelectMany(_process.Apply))
        {
            _served.Remove((change.Kind, change.Key));
            if (change.HasTask)
            {
                _served[(change.Kind, change.Key)] = change;
            }
        }
    }
}
