using System.Text;
using Skep.Linux;

namespace Skep.Node.Upgrades;

/// <summary>
/// A node's upgrade state, in <c>upgrade/</c> below its state directory. A request is the value of the node's label
/// <see cref="Api.PackageLabels.Wanted"/>.
/// </summary>
/// <remarks>
/// <c>installed</c>: the last completed request, and its swarmd's fingerprint. <c>trial</c>: the request whose binaries are on trial.
/// <c>why</c>: their startup error, if any. <c>locked</c>: exists while they wait for an unlock key. <c>failed</c>: the failed request and
/// the reason. <c>before/</c>, <c>next/</c>: the previous and the new binaries. <c>served</c>: the fingerprint of the swarmd that last
/// received the node's label from a manager.
/// </remarks>
internal sealed class UpgradeDirectory(string stateDirectory)
{
    private readonly string _root = Path.Combine(stateDirectory, "upgrade");

    /// <summary>The previous binaries, for a rollback.</summary>
    public string Before => Path.Combine(_root, "before");

    /// <summary>The new binaries, before they are installed.</summary>
    public string Next => Path.Combine(_root, "next");

    /// <summary>The lock file of the watchdog process.</summary>
    public string WatchLock => PathOf("watch.lock");

    /// <summary>Whether the binaries on trial wait for an unlock key.</summary>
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

    /// <summary>The fingerprint of the swarmd that last received the node's label; null if none is recorded.</summary>
    public string? Served => Read("served");

    /// <summary>The request that is being tried; null if none is.</summary>
    public string? Trial => Read("trial");

    /// <summary>The startup error of the binaries on trial; null if they reported none.</summary>
    public string? Why => Read("why");

    /// <summary>The last request that was fulfilled; null if the binaries were replaced since.</summary>
    /// <param name="mark">The fingerprint of the installed swarmd.</param>
    public string? Installed(string mark) => Read("installed")?.Split('\n') is [var request, var was] && was == mark ? request : null;

    /// <summary>Empties the directories for binaries.</summary>
    public void Prepare()
    {
        foreach (string directory in (string[])[Next, Before])
        {
            Remove(directory);
            WholeFile.MakeOwnerOnlyDirectory(directory);
        }

        File.Delete(PathOf("why"));
    }

    /// <summary>Records that a request's binaries are on trial.</summary>
    public void Try(string request) => Write("trial", request);

    /// <summary>Records that a swarmd has learned the node's label: later requests were made after it was installed.</summary>
    public void NoteServed(string mark) => Write("served", mark);

    /// <summary>Records the startup error of the binaries on trial.</summary>
    public void Explain(string why)
    {
        if (Trial is not null && Why is null)
        {
            Write("why", why);
        }
    }

    /// <summary>Records that a request's binaries are ready.</summary>
    public void Succeed(string request, string mark)
    {
        Write("installed", $"{request}\n{mark}");
        End();
    }

    /// <summary>Records that a request failed.</summary>
    public void Fail(string request, string why)
    {
        // Delete first, because the disk may be full.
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
