using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Skep.TestEngine;

/// <summary>An ssh server of a test's own on the loopback, with its own keys, and an <c>ssh</c> that knows it.</summary>
public sealed class SshServer : IAsyncDisposable
{
    private const string Program = "/usr/sbin/sshd";

    private Process? _server;

    private SshServer(int port) => Port = port;

    /// <summary>Why there can be none here; null if there can.</summary>
    public static string? WhyNot => File.Exists(Program) ? null : $"there is no {Program} (Debian: openssh-server)";

    /// <summary>Its port on 127.0.0.1.</summary>
    public int Port { get; }

    /// <summary>Its folder, removed with it. It holds the <c>ssh</c> that knows the server, whatever port it is reached at.</summary>
    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("skep-ssh-").FullName;

    /// <summary>The variables with which a program finds this <c>ssh</c>.</summary>
    public IReadOnlyDictionary<string, string> Variables =>
        new Dictionary<string, string> { ["PATH"] = $"{Directory}:{Environment.GetEnvironmentVariable("PATH")}" };

    /// <param name="programs">A folder on the PATH of the commands that it runs.</param>
    public static async Task<SshServer> StartAsync(string programs)
    {
        var ssh = new SshServer(Ports.Free());
        string At(string name) => Path.Combine(ssh.Directory, name);
        foreach (string key in (string[])["host", "user"])
        {
            await Tool.RunAsync("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", At(key));
        }

        File.Copy(At("user.pub"), At("authorized_keys"));
        await File.WriteAllTextAsync(At("known_hosts"), $"tested {await File.ReadAllTextAsync(At("host.pub"))}");

        // The home is a folder without start-up files: those of whoever tests may take long, and leave locks when they are ended.
        await File.WriteAllTextAsync(
            At("sshd_config"),
            $"""
            ListenAddress 127.0.0.1:{ssh.Port.ToString(CultureInfo.InvariantCulture)}
            HostKey {At("host")}
            AuthorizedKeysFile {At("authorized_keys")}
            StrictModes no
            PermitRootLogin prohibit-password
            PasswordAuthentication no
            X11Forwarding yes
            UsePAM no
            PidFile none
            SetEnv PATH={programs}:/usr/bin:/bin HOME={ssh.Directory}
            """);
        await File.WriteAllTextAsync(
            At("ssh"),
            $"""
            #!/bin/sh
            exec /usr/bin/ssh -F none -i {At("user")} -o UserKnownHostsFile={At("known_hosts")} -o HostKeyAlias=tested -o BatchMode=yes "$@"

            """);
        File.SetUnixFileMode(At("ssh"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        System.IO.Directory.CreateDirectory("/run/sshd"); // where sshd gives up its rights
        ssh._server = Process.Start(new ProcessStartInfo(Program, ["-D", "-f", At("sshd_config")]))!;
        await Tool.UntilAsync(At("ssh"), ["-p", ssh.Port.ToString(CultureInfo.InvariantCulture), "127.0.0.1", "true"]);
        return ssh;
    }

    public async ValueTask DisposeAsync()
    {
        await Tool.EndAsync(_server);
        System.IO.Directory.Delete(Directory, recursive: true);
    }
}
