using Skep.Acceptance;

[assembly: Needs(Need.Root)]
[assembly: TestCollectionOrderer(typeof(FixedOrder))]
[assembly: TestClassOrderer(typeof(FixedOrder))]
[assembly: TestMethodOrderer(typeof(FixedOrder))]

// More tests at once saturate two cores, and are no faster.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
