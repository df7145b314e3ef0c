namespace Skep.Linux;

/// <summary>
/// Fills the next file of a log with zeros in advance, so that no commit waits for it. It writes slowly, since its writes delay
/// those of commits, and at full speed when the file is needed. It prepares one file at a time.
/// </summary>
public sealed class SpareFile(IDisk disk, string name, int sizeBytes) : IDisposable
{
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    // Sleeps instead of spinning: the pauses are short.
    private readonly ManualResetEventSlim _isNeeded = new(false, spinCount: 0);
    private Task<IDiskFile?>? _preparing;

    /// <summary>Starts to prepare a file if there is none.</summary>
    public void Prepare()
    {
        lock (_gate)
        {
            _preparing ??= Task.Factory.StartNew(TryCreate, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>Returns the prepared file, and waits for it if it is being written; null if there is none.</summary>
    public (IDiskFile File, string Name)? Take()
    {
        Task<IDiskFile?>? preparing;
        lock (_gate)
        {
            preparing = _preparing;
            _preparing = null;
        }

        _isNeeded.Set();
        IDiskFile? file = preparing?.GetAwaiter().GetResult();
        _isNeeded.Reset();
        return file is null ? null : (file, name);
    }

    public void Dispose()
    {
        if (Take() is { } spare)
        {
            spare.File.Dispose();
            disk.Delete(spare.Name);
        }

        _isNeeded.Dispose();
    }

    private IDiskFile? TryCreate()
    {
        try
        {
            return disk.Create(name, sizeBytes, () => _isNeeded.Wait(Rest));
        }
        catch (IOException)
        {
            // The caller then creates the file itself, and reports the error.
            return null;
        }
    }
}
