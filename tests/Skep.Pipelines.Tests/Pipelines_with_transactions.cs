using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Skep.Pipelines.Definition;
using Skep.Pipelines.Running;
using Xunit.Sdk;

namespace Skep.Pipelines.Tests;

/// <summary>
/// Tasks fail, die and freeze at any request, and thaw beside their successors. Records are late, out of order or aborted, and the pipeline
/// is updated halfway. A failed test names its seed.
/// </summary>
public sealed class Pipelines_with_transactions
{
    public static TheoryData<int> AllSeeds => [.. Seeds.Take(Seeds.For(40, 40, 1000))];

    public static TheoryData<PlantedFault> Faults() => [.. Enum.GetValues<PlantedFault>().Skip(1)];

    [Theory]
    [MemberData(nameof(AllSeeds))]
    [Slow]
    public void Count_each_record_once_and_write_each_result_once(int seed) => new Simulation(seed, PlantedFault.None).Run();

    [Theory]
    [MemberData(nameof(Faults))]
    [Slow]
    public void Fail_the_simulation_with_a_planted_fault(PlantedFault fault) => Assert.True(
        Enumerable.Range(0, 200).Select(seed => Record.Exception(new Simulation(seed, fault).Run)).FirstOrDefault(static e => e is not null)
            is XunitException);

    private sealed class Simulation
    {
        private const int Partitions = 3, RoughSteps = 240, CalmSteps = 160;

        private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
        private readonly FakeStreams _topics = new();
        private readonly List<TaskCompletionSource> _frozen = [];
        private readonly List<Worker> _workers = [];
        private readonly List<(string Shop, long Price, long TimeMs)> _orders = [];
        private readonly TransactionalStreams _brokers;
        private readonly Random _random;
        private readonly int _disorderSeconds;
        private readonly bool _hasLateRecords;
        private readonly bool _hasCurrentRules;
        private PipelineDefinition _definition;
        private bool _isRough = true;

        public Simulation(int seed, PlantedFault fault)
        {
            (_random, _brokers) = (new Random(seed), new TransactionalStreams(_topics, fault));
            (_disorderSeconds, _hasLateRecords) = (seed % 2 * _random.Next(1, 13), seed % 4 < 2);
            _hasCurrentRules = seed % 8 >= 4;
            _definition = Define("count, sum");
            _topics.Create("orders", Partitions);
        }

        private static CancellationToken Ct => TestContext.Current.CancellationToken;

        public void Run()
        {
            for (int step = 0; step < RoughSteps + CalmSteps; step++)
            {
                _isRough = step < RoughSteps;
                if (_isRough)
                {
                    Produce();
                }
                if (step == RoughSteps / 2)
                {
                    Update(Define(_disorderSeconds == 0 ? "count, sum, p50" : "count, sum"));
                }
                Orchestrate();
                Step();
            }
            Check();
        }

        private PipelineDefinition Define(string sketch)
        {
            PipelineDefinition definition = Text.Definition(
                $"source = orders\ntarget = out\nfield = price\nsketch = {sketch}\ngroup by = shop\nwindow = 5s\ngrace = 2s\ntime = at\n"
                + $"disorder = {_disorderSeconds}s\ntasks = {_random.Next(1, Partitions + 1)}"
                + (_hasLateRecords ? "\nlate = include" : ""));
            return _hasCurrentRules ? definition.WithCurrentRules(Partitions) : definition;
        }

        private void Produce()
        {
            int partition = _random.Next(_random.Next(1, Partitions + 1));
            long first = _topics.EndOf("orders", partition), now = _clock.GetUtcNow().ToUnixTimeMilliseconds();
            (string Shop, long Price, long TimeMs)[] orders = [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => (
                $"{_random.Next(3)}", _random.NextInt64(1L << 40),
                now - _random.Next(_hasLateRecords ? 20_000 : _disorderSeconds * 1000)))];
            _topics.Write("orders", partition, [.. orders.Select(
                static o => (0L, (byte[]?)null, Text.Bytes($$"""{"shop":{{o.Shop}},"price":{{o.Price}},"at":{{o.TimeMs}}}""")))]);
            if (_random.Next(10) == 0)
            {
                _topics.Abort("orders", partition, first);
                return;
            }
            _orders.AddRange(orders);
        }

        // The old tasks are not stopped, as if their nodes were unreachable.
        private void Update(PipelineDefinition next)
        {
            var update = new PipelineUpdate(_definition, next);
            Assert.Null(update.Obstacle);
            Task attempt;
            do
            {
                attempt = update.RunAsync(id => _brokers.Connect(id, DisturbAsync), Text.NoDecompressor, restart: null, Ct);
                while (!attempt.IsCompleted)
                {
                    Orchestrate();
                    Step();
                }
            }
            while (attempt.Exception?.InnerException is IOException or ReplacedException);
            Assert.Null(attempt.Exception);
            Start(slot: 1);
            _workers.ForEach(static w => w.IsAbandoned = true);
            _definition = next;
        }

        // Slot 0 merges. A task is replaced when it exits, soon after it freezes, and sometimes while it runs.
        private void Orchestrate()
        {
            for (int slot = 0; slot <= _definition.Tasks; slot++)
            {
                Worker? current = _workers.Find(w => w.Slot == slot && !w.IsAbandoned);
                if (current is null || (_isRough && _random.Next(current.Step.IsCompleted ? 50 : 4) == 0))
                {
                    current?.IsAbandoned = true;
                    Start(slot);
                }
            }
        }

        private void Start(int slot)
        {
            IPipelineStreams streams = _brokers.Connect(slot == 0 ? _definition.MergerId : _definition.CounterId(slot), DisturbAsync);
            _workers.Add(new Worker(slot, slot == 0
                ? new MergingTask(_definition, streams, Text.NoDecompressor).StepAsync
                : new CountingTask(_definition, slot, streams, Text.NoDecompressor, _clock).StepAsync));
        }

        private void Step()
        {
            _clock.Advance(TimeSpan.FromMilliseconds(_random.Next(1000)));
            foreach (TaskCompletionSource thawed in _frozen.FindAll(_ => !_isRough || _random.Next(20) == 0))
            {
                _frozen.Remove(thawed);
                thawed.SetResult();
            }
            foreach (Worker worker in _workers.FindAll(static w => w.Step.IsCompleted))
            {
                // An old task may read the parts of a new definition before it finds that it was replaced.
                Exception? failure = worker.Step.Exception?.InnerException;
                if (failure is not (null or IOException or InvalidDataException or ReplacedException))
                {
                    throw failure;
                }
                if (failure is ReplacedException || (_isRough && _random.Next(100) == 0))
                {
                    _workers.Remove(worker);
                    continue;
                }
                worker.Step = worker.StepAsync(Ct);
            }
            if (!_isRough || _random.Next(3) == 0)
            {
                _brokers.WriteMarkers();
            }
        }

        private Task DisturbAsync()
        {
            int dice = _isRough ? _random.Next(80) : -1;
            if (dice == 0)
            {
                _frozen.Add(new TaskCompletionSource());
                return _frozen[^1].Task;
            }
            return dice == 1 ? Task.FromException(new IOException("the connection broke")) : Task.CompletedTask;
        }

        // Prices are random, so equal sums mean the same records. Without late records, each must also be in the window of its time.
        private void Check()
        {
            List<(string Key, string Value)> results = _topics.Read("out");
            Assert.Distinct(results.Select(static r => r.Key));
            Assert.Equal(
                Totals(_orders.Select(o => (_definition.KeyOf(o.TimeMs / 5000 * 5000), o.Shop, 1L, o.Price))),
                Totals(results.SelectMany(static r => JsonElement.Parse(r.Value).GetProperty("groups").EnumerateArray().Select(g => (
                    r.Key, g.GetProperty("group").GetProperty("shop").GetString()!,
                    g.GetProperty("count").GetInt64(), g.GetProperty("sum").GetInt64())))));
        }

        private string[] Totals(IEnumerable<(string Window, string Shop, long Count, long Sum)> rows) =>
        [
            .. rows.GroupBy(r => (_hasLateRecords ? "" : r.Window[^13..], r.Shop))
                .Select(static g => $"{g.Key} {g.Sum(static r => r.Count)} {g.Sum(static r => r.Sum)}").Order(StringComparer.Ordinal),
        ];
    }

    private sealed record Worker(int Slot, Func<CancellationToken, Task> StepAsync)
    {
        public Task Step { get; set; } = Task.CompletedTask;

        public bool IsAbandoned { get; set; }
    }
}
