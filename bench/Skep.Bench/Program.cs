using System.CommandLine;
using Skep.Bench.Commands;

var root = new RootCommand("Skep's benchmarks. Skep.Bench.Raft and Skep.Bench.DataPlane are separate programs")
{
    Skep.Bench.Cluster.ClusterCommand.Create(),
    Skep.Bench.Consistency.ConsistencyCommand.Create(),
    Skep.Bench.Coordination.CoordinationCommand.Create(),
    Skep.Bench.Display.DisplayCommand.Create(),
    Skep.Bench.FaultTolerance.FaultToleranceCommand.Create(),
    Skep.Bench.Fleet.FleetCommand.Create(),
    Skep.Bench.Log.LogCommand.Create(),
    Skep.Bench.Network.NetworkCommand.Create(),
    Skep.Bench.Nomad.NomadCommand.Create(),
    Skep.Bench.Offers.OffersCommand.Create(),
    Skep.Bench.Router.RouterCommand.Create(),
    Skep.Bench.Scheduler.SchedulerCommand.Create(),
    Skep.Bench.Simulate.SimulateCommand.Create(),
    Skep.Bench.Sketches.SketchesCommand.Create(),
    Skep.Bench.Store.StoreCommand.Create(),
    Skep.Bench.Streams.StreamsCommand.Create(),
    Skep.Bench.Usage.UsageCommand.Create(),
};
return await Benchmark.RunAsync(root.Parse(args));
