namespace Skep.Bench.Nomad;

/// <summary>Three servers that also run tasks. They end with the PID namespace.</summary>
internal interface IOrchestrator
{
    const int Servers = 3;
    const int UpdateParallelism = 10;

    /// <summary>Starts the servers from empty directories, and returns when all three vote.</summary>
    Task StartAsync();

    /// <summary>Kills the servers, and deletes their directories.</summary>
    Task StopAsync();

    Task UntilNodesAreReadyAsync();

    Task<int> LeaderAsync();

    /// <summary>Stores 128 bytes under a new name; false if the server refuses.</summary>
    Task<bool> TryWriteAsync(int server);

    /// <summary>Creates or updates a service with the command line. Its tasks run <c>sleep SECONDS</c>, and restart at once.</summary>
    Task DeployAsync(string name, int replicas, int seconds);

    void Kill(int server);
}
