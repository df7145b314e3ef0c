using System.Diagnostics;

namespace Skep.Storage.Tests;

/// <summary>A temporary directory with two empty volumes.</summary>
public abstract class Scratch : IDisposable
{
    /// <summary>Makes one of everything that a copy must preserve.</summary>
    protected const string Everything = """
        mkdir -p a/b empty; echo text > a/file; ln a/file a/b/hard; ln -s /etc/passwd absolute; ln -s nowhere dangling
        mkfifo fifo; mknod device c 300 70000; : > zero; echo new > "$(printf 'line\nbreak')"; echo latin > "$(printf 'caf\351')"
        head -c 300001 /dev/urandom > large; chown 1234:5678 large .; chmod 6751 large; chmod 700 .; chown -h 77 dangling
        setfattr -n user.note -v hello a/file a; setfacl -m u:42:r zero; setfacl -d -m u:42:rw a; touch -d '1969-07-20 20:17:40.5' zero
        """;

    protected Scratch()
    {
        Root = Directory.CreateTempSubdirectory("skep-storage-").FullName;
        (Source, Target) = (Volume("source"), Volume("target"));
    }

    protected string Root { get; }

    protected VolumeDirectory Source { get; }

    protected VolumeDirectory Target { get; }

    public void Dispose()
    {
        Shell("/", $"rm -rf {Root}");
        GC.SuppressFinalize(this);
    }

    protected static string Shell(string directory, string script)
    {
        using Process shell = Process.Start(
            new ProcessStartInfo("bash", ["-ec", "exec 2>&1\n" + script]) { WorkingDirectory = directory, RedirectStandardOutput = true })!;
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, output);
        return output;
    }

    /// <summary>All that other tools see of a tree.</summary>
    protected static string Describe(string directory) => Shell(directory, """
        all() { find . "$@" -print0 | LC_ALL=C sort -z; }
        all | xargs -0 stat -c '%N %f %u:%g %h %y %t,%T'; all -type f | xargs -0r cksum; all | xargs -0 getfattr -hd -m -
        """);

    protected VolumeDirectory Volume(string name) => new(Directory.CreateDirectory(Path.Combine(Root, name, "_data")).FullName);
}
