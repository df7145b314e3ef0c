// Each subsystem's main job on real daemons, without root and without any other program.
[assembly: Slow]
[assembly: AssemblyFixture(typeof(Skep.Cluster.Tests.SharedCluster))]

// One test at a time, because one of them kills the leader.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly)]
