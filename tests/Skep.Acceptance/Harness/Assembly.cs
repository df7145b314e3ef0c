[assembly: Integration]

// The tests mostly wait, but more of them at once saturate two cores.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
