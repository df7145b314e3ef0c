using Skep.Acceptance;
using Skep.Acceptance.Install;

[assembly: Needs(Need.Root)]
[assembly: AssemblyFixture(typeof(Packages))]
[assembly: TestCollectionOrderer(typeof(FixedOrder))]
[assembly: TestClassOrderer(typeof(FixedOrder))]
[assembly: TestMethodOrderer(typeof(FixedOrder))]

// Most tests wait for timers half of the time, so four of them keep two cores busy.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
