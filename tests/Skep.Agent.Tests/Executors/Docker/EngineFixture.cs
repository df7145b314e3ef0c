using Skep.TestEngine;

[assembly: AssemblyFixture(typeof(Skep.Agent.Tests.Executors.Docker.EngineFixture))]

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>The engines that tests share. Each is started by the first test that needs it.</summary>
public sealed class EngineFixture : IAsyncDisposable
{
    private readonly Lazy<Task<DockerEngine>> _engine = new(() => DockerEngine.StartAsync());
    private readonly Lazy<Task<DockerEngine>> _oldest = new(() => DockerEngine.StartAsync(EngineBuild.Oldest));

    public Task<DockerEngine> GetAsync() => _engine.Value;

    public Task<DockerEngine> GetOldestAsync() => _oldest.Value;

    public async ValueTask DisposeAsync()
    {
        foreach (Lazy<Task<DockerEngine>> engine in Array.FindAll([_engine, _oldest], static engine => engine.IsValueCreated))
        {
            await (await engine.Value).DisposeAsync();
        }
    }
}
