using Skep.Acceptance.Managers.Storms;

namespace Skep.Acceptance.Streams;

/// <summary>Brokers on three machines, each of which serves only its own machine's clients, as <c>--streams 9092</c> has it.</summary>
public sealed class Brokers_of_other_machines
{
    private const string Server = "127.0.0.1:9092";
    private const int Machines = 3;

    [Fact]
    public async Task Are_reached_through_the_broker_of_the_clients_machine()
    {
        await using StormNetwork network = await StormNetwork.CreateAsync(Machines);
        await using var cluster = new SkepCluster(network.AddressOf(0));
        cluster.AddIn(
            network.WrapperOf(0), "node-1", "--listen-control-api", cluster.Socket, "--listen-remote-api", cluster.Address,
            "--streams", "9092").Start();
        await cluster.AnswersAsync();
        string token = await cluster.ManagerTokenAsync();
        for (int i = 1; i < Machines; i++)
        {
            string name = $"node-{i + 1}";
            cluster.AddIn(
                network.WrapperOf(i), name, "--join-addr", cluster.Address, "--join-token", token, "--listen-control-api",
                Path.Combine(cluster.Directory, $"{name}.sock"), "--listen-remote-api", $"{network.AddressOf(i)}:4242",
                "--streams", "9092").Start();
        }
        string[] here = network.WrapperOf(0);
        Task<Said> StreamsAsync(params string[] arguments) => Shell.RunAsync(
            here[0], [.. here[1..], Programs.Swarmctl, "streams", .. arguments, "--server", Server]);
        await Wait.Until(
            $"{Machines} brokers take copies",
            async () => (await StreamsAsync("create", "probe", "--replicas", $"{Machines}")).Exit == 0
                || (await StreamsAsync("ls")).Ok.Contains("probe", StringComparison.Ordinal), // its response was lost
            cluster.LogsAsync);

        // Leaders are spread, so one of the topics at least is led elsewhere.
        foreach (string topic in (string[])["one", "two", "three"])
        {
            foreach ((string client, Func<string, Task<string>> run) in ((string, Func<string, Task<string>>)[])
            [
                ("confluent", name => KafkaScripts.ConfluentAsync([Server, "order", name], here)),
                ("kafkajs", name => KafkaScripts.NodeAsync("kafkajs.mjs", [Server, "order", name], here)),
                ("platformatic", name => KafkaScripts.NodeAsync("platformatic.mjs", [Server, "order", name], here)),
            ])
            {
                string name = $"{topic}-{client}";
                _ = (await StreamsAsync("create", name)).Ok;
                Assert.Equal((name, "each once and in order\n"), (name, await run(name)));
                Assert.Equal(5000, (await StreamsAsync("consume", name)).Ok.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
            }
        }
        Assert.Single((await StreamsAsync("groups")).Ok.Split('\n'), static l => l.StartsWith("one-kafkajs", StringComparison.Ordinal));
    }
}
