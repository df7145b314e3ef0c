using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Skep.Linux;

namespace Skep.Bench.Commands;

/// <summary>
/// A benchmark's properties of runtimeconfig.json. The runtime reads them only when it starts, so the process restarts
/// with a file of its own. DOTNET_* variables would also reach the daemons that are measured.
/// </summary>
internal sealed class RuntimeSettings : Dictionary<string, string>
{
    public const string ConcurrentGc = "System.GC.Concurrent";
    public const string Gen0SizeBytes = "System.GC.Gen0Size";
    public const string TieredCompilation = "System.Runtime.TieredCompilation";
    public const string TieredPgo = "System.Runtime.TieredPGO";
    public const string ThreadPoolSpinLimit = "System.Threading.ThreadPool.UnfairSemaphoreSpinLimit";
    public const string DisableHillClimbing = "System.Threading.ThreadPool.HillClimbing.Disable";

    /// <summary>Returns if the settings are in effect; otherwise replaces this process.</summary>
    public void Apply(string benchmark)
    {
        if (this.All(static setting => setting.Value.Equals(AppContext.GetData(setting.Key))))
        {
            return;
        }
        string assembly = typeof(RuntimeSettings).Assembly.Location;
        JsonNode config = JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(assembly, "runtimeconfig.json")))!;
        foreach ((string name, string value) in this)
        {
            config["runtimeOptions"]!["configProperties"]![name] = value;
        }
        string file = Path.ChangeExtension(assembly, $"{benchmark}.runtimeconfig.json");
        File.WriteAllText(file, config.ToJsonString());

        // The runtime is in shared/Microsoft.NETCore.App/VERSION, below the host.
        string dotnet = Path.GetFullPath("../../../dotnet", RuntimeEnvironment.GetRuntimeDirectory());
        string[] arguments = ["exec", "--runtimeconfig", file, assembly, .. Environment.GetCommandLineArgs()[1..]];
        throw new InvalidOperationException(OwnProcess.Exec(dotnet, arguments));
    }
}
