namespace Skep.Acceptance.Streams;

/// <summary>A tmpfs that a test can fill.</summary>
internal sealed class SmallDisk(string path) : IAsyncDisposable
{
    public string Path => path;

    public long FreeBytes => new DriveInfo(path).AvailableFreeSpace;

    private string Ballast => System.IO.Path.Combine(path, "ballast");

    public static async Task<SmallDisk> MountAsync(string path, int megabytes)
    {
        Programs.Need();
        Directory.CreateDirectory(path);
        _ = (await Shell.RunAsync("mount", ["-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", path])).Ok;
        return new SmallDisk(path);
    }

    /// <summary>Another program uses all the space that is left.</summary>
    public async Task FillAsync()
    {
        Said filled = await Shell.RunAsync("dd", ["if=/dev/zero", $"of={Ballast}", "bs=64k", "oflag=append", "conv=notrunc"]);
        Assert.Contains("No space left", filled.Errors, StringComparison.Ordinal);
    }

    public void Free() => File.Delete(Ballast);

    public async ValueTask DisposeAsync() => await Shell.RunAsync("umount", ["--lazy", path]);
}
