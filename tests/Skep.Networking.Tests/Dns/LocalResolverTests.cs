using CsCheck;
using Skep.Networking.Dns;
using Skep.V1;
using static Skep.Networking.Tests.Dns.Entries;
using static Skep.Networking.Tests.Dns.Messages;

namespace Skep.Networking.Tests.Dns;

public sealed class LocalResolverTests
{
    private readonly NameIndex _index = new(new Random(1));
    private readonly byte[] _buffer = new byte[Wire.MaxMessageLength];
    private DnsClient? _client = DnsClient.Of(Client("c", On("App_back.net", "10.0.2.9", vni: 2), On("front", "10.0.1.9")));

    public LocalResolverTests() => Put(
        Replica("front", "web", 1, ["10.0.1.3", "fd00:1::3"]),
        Replica("front", "web", 2, ["10.0.1.4", "fd00:1::4"]),
        Replica("front", "web", 3, ["10.0.1.5"], serving: false),
        Service("front", "web", ["10.0.1.2", "fd00:1::2"], "WWW", "www.example.com.", "Web", "café"),
        Service("App_back.net", "app_db", [], "db"),
        Replica("App_back.net", "app_db", 1, ["10.0.2.3"]),
        Service("App_back.net", "web", ["10.0.2.2"]),
        Service("front", "idle", []),
        Service("other", "secret", ["10.0.3.2"]));

    [Theory]
    [InlineData("web", A, "10.0.1.2")]
    [InlineData("wEB", Aaaa, "fd00:1::2")]
    [InlineData("www", A, "10.0.1.2")]
    [InlineData("www.example.com", A, "10.0.1.2")]
    [InlineData("café", A, "10.0.1.2")]
    [InlineData("web.front", A, "10.0.1.2")]
    [InlineData("web.app_back.NET", A, "10.0.2.2")]
    [InlineData("tasks.web", A, "10.0.1.3 10.0.1.4")]
    [InlineData("Tasks.www.front", Aaaa, "fd00:1::3 fd00:1::4")]
    [InlineData("web.3.abc", A, "10.0.1.5")]
    [InlineData("web.1.abc.front", Aaaa, "fd00:1::3")]
    [InlineData("app_db", A, "10.0.2.3")]
    [InlineData("db", A, "10.0.2.3")]
    [InlineData("db", Aaaa, "")]
    [InlineData("web.app_back.net", Aaaa, "")]
    [InlineData("web", Mx, "")]
    [InlineData("idle", A, "")]
    [InlineData("tasks.idle", A, "")]
    public void Resolves_the_names_on_all_networks_of_the_client(string name, int type, string addresses)
    {
        Response response = Local(Query(name, type));

        Assert.Equal((0x1234, 0x8580, name), (response.Id, response.Flags, response.Name));
        Assert.Equal(addresses, string.Join(' ', response.Records.Order()));
        Assert.All(response.Ttls, ttl => Assert.Equal(5, ttl));
    }

    [Theory]
    [InlineData("secret")]
    [InlineData("secret.other")]
    [InlineData("tasks.secret")]
    [InlineData("db.front")]
    [InlineData("webxfront")]
    [InlineData("tasks.web.1.abc")]
    [InlineData("front")]
    [InlineData("example.com")]
    [InlineData(".")]
    [InlineData("2.3.0.10.in-addr.arpa")]
    [InlineData("1.0.10.in-addr.arpa")]
    [InlineData("02.1.0.10.in-addr.arpa")]
    [InlineData("2.1.0.10.0.in-addr.arpa")]
    public void Leaves_other_names_to_the_resolvers_of_the_host(string name) =>
        Assert.Equal(Outcome.Forwarded, Resolve(Query(name)).Outcome);

    [Fact]
    public void Does_not_take_a_dot_in_a_label_for_a_separator() =>
        Assert.Equal(Outcome.Forwarded, Resolve(Query("web-front").With(16, '.')).Outcome);

    [Theory]
    [InlineData("10.0.1.2", "web.front")]
    [InlineData("10.0.1.5", "web.3.abc.front")]
    [InlineData("fd00:1::4", "web.2.abc.front")]
    [InlineData("10.0.2.3", "app_db.1.abc.app_back.net")]
    public void Resolves_an_address_to_a_name_that_resolves_to_it(string address, string name)
    {
        Assert.Equal([name], Local(Query(ReverseName(address), Ptr)).Records);
        Assert.Equal([address], Local(Query(name, address.Contains(':') ? Aaaa : A)).Records);
        Assert.Empty(Local(Query(ReverseName(address), Mx)).Records);
    }

    [Theory]
    [InlineData("10.0.1.255")]
    [InlineData("fd00:2::ffff:1")]
    [InlineData("10.0.1.77")]
    public void Does_not_forward_an_address_of_its_networks_that_has_no_valid_name(string address)
    {
        Put(Service("front", new string('x', 64), ["10.0.1.77"]));

        Assert.Equal(ResponseCode.NameError, Local(Query(ReverseName(address), Ptr)).Code);
    }

    [Fact]
    public void Keeps_the_name_of_a_reused_address_when_its_previous_task_is_removed()
    {
        Put(Replica("front", "web", 7, ["10.0.1.3"]));
        _index.Remove(Replica("front", "web", 1, []));

        Assert.Equal(["web.7.abc.front"], Local(Query(ReverseName("10.0.1.3"), Ptr)).Records);
    }

    [Fact]
    public void Merges_the_services_that_share_an_alias()
    {
        Put(Service("front", "blog", [], "www"), Replica("front", "blog", 1, ["10.0.1.8"]));

        Assert.Equal(["10.0.1.2", "10.0.1.8"], Local(Query("www")).Records.Order());
        Assert.Equal(["10.0.1.3", "10.0.1.4", "10.0.1.8"], Local(Query("tasks.www")).Records.Order());

        _index.Remove(Service("front", "web", []));
        Assert.Equal(["10.0.1.8"], Local(Query("tasks.www")).Records);
    }

    [Fact]
    public void Matches_the_table_after_any_sequence_of_changes() =>
        Gen.Select(Gen.Int[0, 5], Gen.Int[0, 2], Gen.Int[0, 3], Gen.Bool).Array[1, 40].ForAll(
            changes =>
            {
                var test = new LocalResolverTests { _client = DnsClient.Of(Client("c", On("n", "10.0.9.9"))) };
                Dictionary<string, EndpointEntry> table = [];
                foreach ((int kind, int service, int slot, bool flag) in changes)
                {
                    EndpointEntry entry = kind < 2 ? Service("n", $"s{service}", [], flag ? ["shared"] : [])
                        : Replica("n", $"s{service}", slot, [$"10.{kind}.{service}.{slot}"], serving: flag);
                    if (kind is 0 or 2)
                    {
                        test._index.Remove(entry);
                        table.Remove(entry.Key);
                    }
                    else
                    {
                        test.Put(table[entry.Key] = entry);
                    }

                    string[] ids = [.. table.Values.Where(e => e.Service?.Aliases.Count > 0).Select(e => e.Service.ServiceId)];
                    Assert.Equal(
                        ids.Length == 0 ? null : table.Values.Where(e => e.Task is { Serving: true } t && ids.Contains(t.ServiceId))
                            .Select(e => e.Task.Addresses[0]).Order(),
                        test.Resolve(Query("shared")).Response?.Records.Order());
                }
            },
            iter: 300);

    [Theory]
    [InlineData(A, 0, false, 30, true)]
    [InlineData(A, 100, false, 30, true)]
    [InlineData(A, 4096, false, 75, true)]
    [InlineData(Aaaa, 1232, false, 42, true)]
    [InlineData(A, 0, true, 4094, false)]
    [InlineData(Aaaa, 512, true, 2339, false)]
    public void Returns_as_many_distinct_addresses_as_fit(int type, int edns, bool tcp, int count, bool truncated)
    {
        Put([Service("front", "big", []), .. Replicas("front", "big", 5000)]);

        Response response = Local(Query("big", type, edns), tcp);

        Assert.Equal((count, truncated, edns > 0), (response.Records.Distinct().Count(), response.IsTruncated, response.HasEdns));
    }

    [Fact]
    public void Puts_every_task_first_about_equally_often_even_when_not_all_fit()
    {
        Put([Service("front", "a", [], "both"), Service("front", "b", [], "both"), .. Replicas("front", "a", 49)]);
        Put([.. Replicas("front", "b", 1, block: 101)]);

        int[] counts = [.. Enumerable.Range(0, 5000).CountBy(_ => Local(Query("both")).Records[0]).Select(pair => pair.Value)];

        Assert.Equal(50, counts.Length);
        Assert.All(counts, count => Assert.InRange(count, 60, 140));
    }

    [Fact]
    public void Refuses_unknown_sources_zone_transfers_and_other_classes()
    {
        Assert.Equal(ResponseCode.Refused, Resolve(Query("example.com", Axfr)).Response?.Code);
        Assert.Equal(ResponseCode.Refused, Resolve(Query("web").With(20, 3)).Response?.Code);
        _client = null;
        Assert.Equal(ResponseCode.Refused, Resolve(Query("web")).Response?.Code);
    }

    [Fact]
    public void Forwards_nothing_for_a_task_whose_networks_are_all_internal()
    {
        _client = DnsClient.Of(Client("c", On("front", "10.0.1.9", isInternal: true), On("x", "10.0.2.9", vni: 2)));
        Assert.Equal(Outcome.Forwarded, Resolve(Query("example.com")).Outcome);

        _client = DnsClient.Of(Client("c", On("front", "10.0.1.9", isInternal: true)));
        Assert.Equal(ResponseCode.NameError, Local(Query("example.com")).Code);
        Assert.Equal(["10.0.1.2"], Local(Query("web")).Records);
    }

    [Fact]
    public void Refuses_other_names_for_a_task_with_its_own_name_servers()
    {
        SwarmTask task = Client("c", On("front", "10.0.1.9", isInternal: true));
        task.Spec.Container.DnsConfig = new() { Nameservers = { "10.0.1.53" } };
        _client = DnsClient.Of(task);

        Assert.Equal(ResponseCode.Refused, Resolve(Query("example.com")).Response?.Code);
        Assert.Equal(["10.0.1.2"], Local(Query("web")).Records);
    }

    [Fact]
    public void Rejects_malformed_queries()
    {
        byte[] query = Query("web"), edns = Query("web", edns: 1232);
        byte[][] malformed =
        [
            query[..12], query[..^1], edns[..^1], query.With(5, 0), query.With(5, 2), query.With(7, 1), query.With(11, 1),
            [.. query[..12], 0xc0, 12, 0, 1, 0, 1], // a pointer to itself
            Query(new string('x', 64)),
            Query(string.Join('.', Enumerable.Repeat("x", 128))),
            [.. edns.With(11, 2), .. Opt(512)],
            edns.With(edns.Length - 1, 1), // options beyond the end
        ];

        Assert.All(
            malformed.Select(message => Resolve(message)),
            result => Assert.Equal((Outcome.Malformed, ResponseCode.FormatError), (result.Outcome, result.Response?.Code)));
        Assert.Equal(Outcome.Forwarded, Resolve(Query(string.Join('.', Enumerable.Repeat("x", 127)))).Outcome);
        Assert.Equal(ResponseCode.NotImplemented, Resolve(query.With(2, 5 << 3)).Response?.Code);
        Assert.Equal(ResponseCode.BadVersion, Resolve(edns.With(query.Length + 6, 1)).Response?.Code);
    }

    [Fact]
    public void Skips_an_additional_record_without_following_its_pointer()
    {
        byte[] query = Query("web").With(11, 2);

        Response response = Local([.. query, 0xc0, (byte)query.Length, 0, 16, 0, 1, 0, 0, 0, 0, 0, 1, 0, .. Opt(1232)]);

        Assert.Equal(("10.0.1.2", true), (response.Records.Single(), response.HasEdns));
    }

    [Fact]
    public void Gives_a_valid_response_or_none_to_any_bytes()
    {
        byte[][] valid =
        [
            Query("tasks.web.front"), Query("web", Aaaa, edns: 1232), Query("example.com", edns: 4096),
            Query(ReverseName("10.0.1.3"), Ptr), Query(ReverseName("fd00:1::3"), Ptr, edns: 512),
        ];
        byte[] special = [0, 1, 2, 41, 46, 63, 64, 0xc0, 0xff];
        var value = Gen.OneOf(Gen.Byte, Gen.Int[0, special.Length - 1].Select(i => special[i]));
        var mutated = Gen.Select(
            Gen.Int[0, valid.Length - 1].Select(i => valid[i]),
            Gen.Select(Gen.Int[0, 999], value).Array[0, 4], Gen.Int[-20, 10], value.Array[0, 20],
            byte[] (message, edits, cut, tail) =>
                [.. edits.Aggregate(message, (m, e) => m.With(e.Item1 % m.Length, e.Item2))[..^Math.Max(cut, 0)], .. tail]);
        HashSet<Outcome> outcomes = [];

        Gen.Frequency((9, mutated), (1, value.Array[0, 600])).ForAll(
            message =>
            {
                if (message.Length < 12 || message[2] >= 0x80)
                {
                    Assert.False(DnsQuery.TryParse(message, out _));
                    return;
                }

                (Outcome outcome, Response? response) = Resolve(message);
                outcomes.Add(outcome);
                Assert.Equal(outcome == Outcome.Forwarded ? null : (message[0] << 8) | message[1], response?.Id);
                Assert.True(outcome == Outcome.Local || !(response?.Length > message.Length));

                // The same bytes as a resolver's response.
                Assert.True(DnsQuery.TryParse(valid[2], out DnsQuery sent));
                bool matches = Upstream.Matches(valid[2], sent, message.With(2, message[2] | 0x80));
                Assert.True(!matches || message.AsSpan().StartsWith(valid[2].AsSpan(0, 2)));
            },
            iter: 50_000);

        Assert.Equal([Outcome.Local, Outcome.Forwarded, Outcome.Refused, Outcome.Malformed], outcomes.Order());
    }

    [Fact]
    public void Allocates_nothing()
    {
        byte[][] queries = [Query("web"), Query("tasks.web.front", Aaaa, 1232), Query("db", Mx), Query(ReverseName("10.0.1.3"), Ptr)];
        long Allocated()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            foreach (byte[] message in queries)
            {
                _ = DnsQuery.TryParse(message, out DnsQuery query);
                LocalResolver.Resolve(_index, _client, message, query, tcp: false, _buffer);
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        // The first round fills the array pool, and a garbage collection may empty it again.
        Assert.Equal(0, Enumerable.Range(0, 10).Min(_ => Allocated()));
    }

    [Fact]
    public async Task Never_misses_a_name_while_its_entries_are_replaced()
    {
        var writer = Task.Run(() =>
        {
            for (int i = 0; i < 5000; i++)
            {
                Put(Service("front", "web", ["10.0.1.2"], $"a{i}"), Replica("front", "web", 1, ["10.0.1.3"]));
            }
        });

        do
        {
            Assert.Equal(["10.0.1.3", "10.0.1.4"], Local(Query("tasks.web")).Records.Order());
        }
        while (!writer.IsCompleted);
        await writer;
    }

    private void Put(params EndpointEntry[] entries) => Array.ForEach(entries, _index.Put);

    private Response Local(byte[] message, bool tcp = false)
    {
        (Outcome outcome, Response? response) = Resolve(message, tcp);
        Assert.Equal(Outcome.Local, outcome);
        return response!;
    }

    private (Outcome Outcome, Response? Response) Resolve(byte[] message, bool tcp = false)
    {
        Assert.True(DnsQuery.TryParse(message, out DnsQuery query));
        (Outcome outcome, int length) = LocalResolver.Resolve(_index, _client, message, query, tcp, _buffer);
        return (outcome, length == 0 ? null : Response.Parse(_buffer[..length]));
    }
}
