using System.Text;
using Skep.Linux;

namespace Skep.Node.Upgrades;

/// <summary>
/// What a node remembers of exchanging its own programs, in the folder <c>upgrade</c> of its state directory. A request is the value of the
/// node's label <see cref="Api.PackageLabels.Wanted"/>.
/// </summary>
/// <remarks>
/// <c>installed</c>: the last request that was fulfilled, and what its swarmd looks like. <c>trial</c>: the request whose programs are
/// being tried. <c>why</c>: why these do not start, if they could say so. <c>locked</c>: there while they wait for an unlock key.
/// <c>failed</c>: the request that could not be fulfilled, and why. <c>before/</c>, <c>next/</c>: the programs to go back to, and to go
/// on to. <c>served</c>: what the swarmd looks like that last learned the node's label from a manager.
/// </remarks>
internal sealed class UpgradeDirectory(string stateDirectory)
{
    private readonly string _root = Path.Combine(stateDirectory, "upgrade");

    /// <summary>The programs to go back to.</summary>
    public string Before => Path.Combine(_root, "before");

    /// <summary>The programs to go on to, before they are in their place.</summary>
    public string Next => Path.Combine(_root, "next");

    /// <summary>The file that a process has open while it watches over a trial.</summary>
    public string WatchLock => PathOf("watch.lock");

    /// <summary>Whether the programs that are being tried wait for an unlock key.</summary>
    public bool IsLocked
    {
        get => File.Exists(PathOf("locked"));
        set
        {
            if (value && Trial is not null)
            {
                Write("locked", "");
            }
            else if (Directory.Exists(_root))
            {
                File.Delete(PathOf("locked"));
            }
        }
    }

    /// <summary>The request that failed, and why; null if the last one did not.</summary>
    public (string Request, string Why)? Failed => Read("failed")?.Split('\n', 2) is [var request, var why] ? (request, why) : null;

    /// <summary>The last request that was fulfilled, whatever has been installed since; null if there is none.</summary>
    public string? Fulfilled => Read("installed")?.Split('\n')[0];

    /// <summary>What the swarmd looks like that last learned the node's label; null if none has recorded it.</summary>
    public string? Served => Read("served");

    /// <summary>The request that is being tried; null if none is.</summary>
    public string? Trial => Read("trial");

    /// <summary>Why the programs that are being tried do not start; null if they have not said so.</summary>
    public string? Why => Read("why");

    /// <summary>The last request that was fulfilled; null if somebody has exchanged the programs since.</summary>
    /// <param name="mark">What the swarmd that is there looks like.</param>
    public string? Installed(string mark) => Read("installed")?.Split('\n') is [var request, var was] && was == mark ? request : null;

    /// <summary>Empties the folders for programs.</summary>
    public void Prepare()
    {
        foreach (string directory in (string[])[Next, Before])
        {
            Remove(directory);
            WholeFile.MakeOwnerOnlyDirectory(directory);
        }

        File.Delete(PathOf("why"));
    }

    /// <summary>Notes that the programs of a request are tried from here on.</summary>
    public void Try(string request) => Write("trial", request);

    /// <summary>Records that a swarmd has learned the node's label: later requests were made after it was installed.</summary>
    public void NoteServed(string mark) => Write("served", mark);

    /// <summary>Notes why programs that are being tried do not start.</summary>
    public void Explain(string why)
    {
        if (Trial is not null && Why is null)
        {
            Write("why", why);
        }
    }

    /// <summary>Notes that the programs of a request serve.</summary>
    public void Succeed(string request, string mark)
    {
        Write("installed", $"{request}\n{mark}");
        End();
    }

    /// <summary>Notes that a request cannot be fulfilled.</summary>
    public void Fail(string request, string why)
    {
        // First what makes room, since the disk may be full.
        End();
        Write("failed", $"{request}\n{why}");
    }

    private static void Remove(string directory)
    {
        if (Directory.Exists(directory))
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private void End()
    {
        if (Directory.Exists(_root))
        {
            File.Delete(PathOf("trial"));
            File.Delete(PathOf("locked"));
        }

        Remove(Next);
        Remove(Before);
    }

    private string? Read(string name) => File.Exists(PathOf(name)) ? File.ReadAllText(PathOf(name)) : null;

    private void Write(string name, string text)
    {
        WholeFile.MakeOwnerOnlyDirectory(_root);
        WholeFile.Write(PathOf(name), Encoding.UTF8.GetBytes(text));
    }

    private string PathOf(string name) => Path.Combine(_root, name);
}
