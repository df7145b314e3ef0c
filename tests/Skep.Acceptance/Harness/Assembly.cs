[assembly: Integration]

// The tests mostly wait.
[assembly: Xunit.v3.Parallelization(MaxThreads = 5)]
