namespace Skep.Node.StateFiles;

/// <summary>Keeps a second daemon out of a state directory for as long as the first one runs.</summary>
internal sealed class StateLock : IDisposable
{
    /// <summary>The file that the daemon has open for as long as it runs.</summary>
    public const string FileName = "swarmd.lock";

    private readonly FileStream _file;

    private StateLock(FileStream file) => _file = file;

    /// <exception cref="NodeStartException">Another process holds the lock, or the directory is not writable.</exception>
    public static StateLock Take(string stateDirectory)
    {
        string path = Path.Combine(stateDirectory, FileName);
        try
        {
            return new StateLock(new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException(
                $"--state-dir {stateDirectory}: in use by another swarmd, or not writable ({e.Message}); stop that process or "
                + "choose another directory",
                e);
        }
    }

    public void Dispose() => _file.Dispose();
}
