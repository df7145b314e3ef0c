using System.Diagnostics;
using Skep.TestEngine;

namespace Skep.Acceptance.Volumes;

/// <summary>SeaweedFS as S3 storage, on a machine of a LAN.</summary>
internal sealed class S3Server(LanMachine machine, Process process) : IDisposable
{
    /// <summary>The environment of the server and its clients.</summary>
    public static readonly string[] Keys = ["AWS_ACCESS_KEY_ID=tester", "AWS_SECRET_ACCESS_KEY=key-of-the-tester"];

    public string Repository => $"s3:http://{machine.Address}:8333/backups";

    public static async Task<S3Server> StartAsync(LanMachine machine, string directory)
    {
        string script = $"exec {CondaPrograms.Weed} -logtostderr server -dir=. -ip={machine.Address} -master.telemetry=false "
            + "-master.peers=none -master.volumeSizeLimitMB=64 -volume.max=20 -volume.minFreeSpace=0 -s3 >log 2>&1";
        var server = new S3Server(machine, Process.Start(
            machine.Wrapper[0],
            [.. machine.Wrapper[1..], "env", "-C", Directory.CreateDirectory(directory).FullName, .. Keys, "sh", "-c", script]));
        try
        {
            await Wait.Until(
                "the storage responds",
                async () => (await machine.RunAsync($"curl -s --noproxy '*' {server.Repository[3..]}")).Length > 0,
                () => File.ReadAllTextAsync(Path.Combine(directory, "log")));
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    public void Kill()
    {
        process.Kill(entireProcessTree: true);
        process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        process.Dispose();
    }
}
