using Microsoft.Extensions.Logging;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.Agent.Executors.Process;
using Skep.Node.Services;

namespace Skep.Node.Agents;

/// <summary>This node's executors: containers if an engine responds, and always processes.</summary>
internal static class NodeExecutors
{
    /// <exception cref="NodeStartException">The engine address is invalid.</exception>
    public static DockerExecutor Containers(
        NodeOptions options,
        ILoggerFactory logs,
        TimeProvider time,
        IEngineApiSockets? api = null,
        Func<IEnumerable<ImageSource>>? imageSources = null) => new(
        new DockerExecutorOptions
        {
            Socket = options.EngineSocket(),
            StateDirectory = options.StateDirectory,
            EngineApi = api,
            ImageSources = imageSources ?? (static () => []),
            AllowedHostAccess = HostAccessFlag.Parse(options.AllowHostAccess),
            Time = time,
        },
        logs.CreateLogger<DockerExecutor>());

    /// <summary>Combines the executor of containers with one of processes, and disposes both.</summary>
    public static IExecutor Create(DockerExecutor containers, NodeOptions options, ILoggerFactory logs) => new CompositeExecutor(
    [
        containers,
        new ProcessExecutor(
            new ProcessExecutorOptions
            {
                StateDir = options.StateDirectory,
                AllowRootTasks = options.AllowRootTasks,
                BinaryDirectory = Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory),
                Env = [.. NodeServices.TaskEnvironment(options.ServiceFlags)],
            },
            logs),
    ]);
}
