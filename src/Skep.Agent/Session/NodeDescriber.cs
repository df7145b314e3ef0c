using System.Globalization;
using System.Runtime.InteropServices;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Api;
using Skep.Specs.Labels;

namespace Skep.Agent.Session;

/// <summary>Describes this machine: its own properties, what the executors add, and what the node's flags add.</summary>
internal sealed class NodeDescriber(IExecutor executor, AgentOptions options)
{
    private const long NanosPerCpu = 1_000_000_000;

    // A node without a session is marked down, so registering must not wait for an engine that hangs.
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private Task<NodeDescription>? _request;
    private NodeDescription? _last;

    /// <summary>Adds <see cref="NodeTraits.ShutdownLabel"/>.</summary>
    public bool IsShuttingDown { get; set; }

    /// <summary>The executor's response, if the last description was returned without it.</summary>
    public Task? Pending => IsShuttingDown ? null : _request;

    /// <summary>Returns the current description. Equal properties always give equal descriptions. One call at a time.</summary>
    public async Task<NodeDescription> DescribeAsync(CancellationToken ct)
    {
        var description = new NodeDescription
        {
            Hostname = Environment.MachineName,
            Platform = new Platform { Architecture = Architecture(), Os = "linux" },
            Resources = new Resources { NanoCpus = Environment.ProcessorCount * NanosPerCpu, MemoryBytes = MemorySizeBytes() },
            Engine = new EngineDescription(),
        };
        description.MergeFrom(await DescribeExecutorAsync(ct));
        if (options.Hostname.Length > 0)
        {
            description.Hostname = options.Hostname;
        }

        foreach ((string name, string value) in options.EngineLabels())
        {
            description.Engine.Labels[name] = value;
        }

        if (IsShuttingDown)
        {
            description.Engine.Labels[NodeTraits.ShutdownLabel] = "true";
        }

        description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version;
        description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}";
        var plugins = description.Engine.Plugins.Distinct()
            .OrderBy(p => p.Type, StringComparer.Ordinal).ThenBy(p => p.Name, StringComparer.Ordinal).ToList();
        description.Engine.Plugins.Clear();
        description.Engine.Plugins.AddRange(plugins);
        description.Resources.Generic.AddRange(options.GenericResources);
        description.TlsInfo = options.TlsInfo();
        return description;
    }

    // If the executor is slow, its previous description is used, and a later call gets the response.
    private async Task<NodeDescription> DescribeExecutorAsync(CancellationToken ct)
    {
        if (IsShuttingDown && _last is not null)
        {
            return _last;
        }

        Task<NodeDescription> request = _request ??= executor.DescribeAsync(CancellationToken.None);
        await ((Task)request).WaitAsync(_last is null ? FirstTimeout : Timeout, options.Time, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        if (!request.IsCompleted)
        {
            return _last ??= new();
        }

        _request = null;
        try
        {
            return _last = await request;
        }
        catch (TaskTemporaryException)
        {
            // The machine is described even if an executor is not available.
            return _last = new();
        }
    }

    // The names that uname(1) and Docker use.
    private static string Architecture() => RuntimeInformation.OSArchitecture switch
    {
        System.Runtime.InteropServices.Architecture.X64 => "x86_64",
        System.Runtime.InteropServices.Architecture.Arm64 => "aarch64",
        System.Runtime.InteropServices.Architecture.Arm => "armv7l",
        System.Runtime.InteropServices.Architecture.X86 => "i686",
        var other => other.ToString().ToLowerInvariant(),
    };

    private static long MemorySizeBytes()
    {
        const string total = "MemTotal:";
        foreach (string line in File.ReadLines("/proc/meminfo"))
        {
            if (line.StartsWith(total, StringComparison.Ordinal)
                && long.TryParse(line.AsSpan(total.Length).Trim().ToString().Split(' ')[0], CultureInfo.InvariantCulture, out long kib))
            {
                return kib * 1024;
            }
        }

        return GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
    }
}
