[assembly: Integration]

// More tests at once saturate two cores, and are no faster.
[assembly: Xunit.v3.Parallelization(MaxThreads = 3)]
