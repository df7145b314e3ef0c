namespace Skep.Networking.Kernel;

/// <summary>What one synchronization of the kernel found.</summary>
internal sealed class SyncReport
{
    private const int MaxErrors = 5;

    /// <summary>The first changes that failed, with their causes.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Why the <see cref="UplinkGuard"/> lacks filters. The tunnels work without them, so nothing waits for these.</summary>
    public List<string> FilterErrors { get; } = [];

    /// <summary>What something else had changed, and is restored.</summary>
    public List<string> Repairs { get; } = [];

    /// <summary>Why a node without a data path could not look for its links. It tries only once.</summary>
    public string? WhyLinksUnknown { get; set; }

    public void Fail(string what, IOException cause)
    {
        if (Errors.Count < MaxErrors)
        {
            Errors.Add($"cannot {what}: {cause.Message}");
        }
    }

    /// <summary>Makes a change, and returns whether it succeeded. A failure does not keep other changes from being made.</summary>
    public bool Try(string what, Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (IOException e)
        {
            Fail(what, e);
            return false;
        }
    }
}
