using System.Diagnostics;
using System.Text;

namespace Skep.TestCluster;

/// <summary>A running swarmctl or other process, and its output so far.</summary>
internal sealed class Following : IDisposable
{
    private readonly Process _process;
    private readonly StringBuilder _text = new();

    public Following(SkepCluster cluster, params string[] arguments)
        : this(Programs.Swarmctl, [new("SWARM_SOCKET", cluster.Socket)], arguments)
    {
    }

    public Following(string program, IEnumerable<KeyValuePair<string, string>> variables, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true };
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) =>
        {
            lock (_text)
            {
                _text.Append(line.Data).Append('\n');
            }
        };
        _process.BeginOutputReadLine();
    }

    public string Text
    {
        get
        {
            lock (_text)
            {
                return _text.ToString();
            }
        }
    }

    /// <summary>Sends a signal, and returns the exit code once the process has ended.</summary>
    public async Task<int> EndAsync(int signal)
    {
        Posix.Signal(_process.Id, signal);
        await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }
}
