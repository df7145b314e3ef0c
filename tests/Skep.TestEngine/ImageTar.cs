using System.Diagnostics;
using System.Formats.Tar;
using System.Text;

namespace Skep.TestEngine;

/// <summary>Root file systems of stand-in images, made of what Debian has on this machine.</summary>
public static class ImageTar
{
    public const string KcatPath = "/usr/bin/kcat";

    private static readonly string[] Applets =
        [
            "sh",
            "sleep",
            "cat",
            "echo",
            "env",
            "id",
            "ls",
            "nc",
            "true",
            "false",
            "kill",
            "stat",
            "mount",
            "hostname",
            "touch",
            "test",
            "head",
            "tail",
            "date",
            "wget",
            "tar",
            "gzip",
            "timeout",
            "wc",
            "grep",
            "printf",
            "pwd",
            "httpd",
            "mkdir",
            "rm",
        ];

    /// <summary>Why no image can be made here; null when it can.</summary>
    public static string? WhyNot => File.Exists("/bin/busybox") ? null : "there is no /bin/busybox (Debian: busybox-static)";

    /// <summary>The directory of an installed PostgreSQL server; null if there is none.</summary>
    public static string? PostgresHome => Directory.Exists("/usr/lib/postgresql")
        ? Directory.GetDirectories("/usr/lib/postgresql").Order().LastOrDefault(static home => File.Exists($"{home}/bin/postgres"))
        : null;

    /// <summary>A shell and its tools.</summary>
    public static void Busybox(Stream tar)
    {
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        AddBusybox(writer);
    }

    /// <summary>The same, with a static binary in /bin.</summary>
    public static void BusyboxWith(Stream tar, string binary)
    {
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        AddBusybox(writer);
        AddFile(writer, binary, "bin/" + Path.GetFileName(binary));
    }

    /// <summary>The same, with a dynamically linked binary in /bin, and the libraries it needs.</summary>
    public static void BusyboxWithLinked(Stream tar, string binary)
    {
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        AddBusybox(writer);
        AddFile(writer, binary, "bin/" + Path.GetFileName(binary));

        // ldd does not list the loader for a binary that needs nothing else.
        foreach (string library in Libraries(binary).Union(Libraries("/usr/bin/env")))
        {
            AddFile(writer, library, library.TrimStart('/'));
        }
    }

    /// <summary>Empty folders, into which a container gets the machine's own /usr and /etc.</summary>
    public static void Frame(Stream tar)
    {
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        foreach (string directory in new[] { "usr/", "etc/", "tmp/", "run/", "dev/", "proc/", "sys/", "var/" })
        {
            AddDirectory(writer, directory);
        }

        foreach (string link in new[] { "bin", "lib", "lib64", "sbin" })
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, link) { LinkName = "usr/" + link });
        }
    }

    /// <summary>Debian's kcat with the libraries it needs, and the shell.</summary>
    public static void Kcat(Stream tar)
    {
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        AddBusybox(writer);
        AddFile(writer, KcatPath, "bin/kcat");
        foreach (string library in Libraries(KcatPath))
        {
            AddFile(writer, library, library.TrimStart('/'));
        }
    }

    /// <summary>Debian's redis-server with the libraries it needs, and the shell.</summary>
    public static void Redis(Stream tar)
    {
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        AddBusybox(writer);
        AddDirectory(writer, "data/");
        AddDirectory(writer, "usr/local/bin/");
        AddFile(writer, "/usr/bin/redis-server", "usr/local/bin/redis-server");
        if (File.Exists("/usr/bin/redis-cli"))
        {
            AddFile(writer, "/usr/bin/redis-cli", "usr/local/bin/redis-cli");
        }

        foreach (string library in Libraries("/usr/bin/redis-server").Union(Libraries("/usr/bin/redis-cli")))
        {
            AddFile(writer, library, library.TrimStart('/'));
        }
    }

    /// <summary>
    /// Debian's PostgreSQL server and psql in /bin, with the libraries they need, and the shell. The user <c>nobody</c> may write to /data.
    /// </summary>
    public static void Postgres(Stream tar)
    {
        string home = PostgresHome ?? throw new InvalidOperationException("there is no PostgreSQL server (Debian: postgresql)");
        string shared = $"/usr/share/postgresql/{Path.GetFileName(home)}";
        using var writer = new TarWriter(tar, TarEntryFormat.Pax, leaveOpen: true);
        AddBusybox(writer);
        writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, "data/")
        {
            Uid = 65534,
            Mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute,
        });
        string[] binaries = [$"{home}/bin/postgres", $"{home}/bin/initdb", $"{home}/bin/psql"];
        IEnumerable<string> files = binaries.Concat(binaries.SelectMany(Libraries))
            .Concat([$"{home}/lib/plpgsql.so", $"{home}/lib/dict_snowball.so", "/usr/share/zoneinfo/UTC"])
            .Concat(Directory.EnumerateFiles(shared, "*", SearchOption.AllDirectories).Where(File.Exists));
        foreach (string file in files.Distinct())
        {
            AddFile(writer, file, file.TrimStart('/'));
        }

        foreach (string binary in binaries)
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "bin/" + Path.GetFileName(binary)) { LinkName = binary });
        }
    }

    private static void AddBusybox(TarWriter writer)
    {
        foreach (string directory in new[] { "bin/", "etc/", "tmp/", "run/", "dev/", "proc/", "sys/", "root/" })
        {
            AddDirectory(writer, directory);
        }

        AddText(writer, "etc/passwd", "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/sh\n");
        AddText(writer, "etc/group", "root:x:0:\nnogroup:x:65534:\n");
        AddFile(writer, "/bin/busybox", "bin/busybox");
        foreach (string applet in Applets)
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "bin/" + applet) { LinkName = "busybox" });
        }
    }

    private static void AddDirectory(TarWriter writer, string name) => writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, name)
    {
        Mode = (UnixFileMode)Convert.ToInt32(name == "tmp/" ? "1777" : "755", 8),
    });

    private static void AddText(TarWriter writer, string name, string text) => writer.WriteEntry(
        new PaxTarEntry(TarEntryType.RegularFile, name)
        {
            Mode = (UnixFileMode)Convert.ToInt32("644", 8),
            DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)),
        });

    private static void AddFile(TarWriter writer, string path, string name)
    {
        using FileStream content = File.OpenRead(path);
        writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name)
        {
            Mode = (UnixFileMode)Convert.ToInt32("755", 8),
            DataStream = content,
        });
    }

    // The paths at the end of lines such as "libc.so.6 => /lib/…/libc.so.6 (0x…)".
    private static IEnumerable<string> Libraries(string program)
    {
        if (!File.Exists(program))
        {
            return [];
        }

        using Process ldd = Process.Start(new ProcessStartInfo("ldd", program) { RedirectStandardOutput = true })!;
        string output = ldd.StandardOutput.ReadToEnd();
        ldd.WaitForExit();
        return output.Split('\n').SelectMany(line => line.Split(' ', '\t')).Where(word => word.StartsWith('/')).Distinct().ToList();
    }
}
