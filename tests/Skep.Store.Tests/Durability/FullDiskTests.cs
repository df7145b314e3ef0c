using System.Diagnostics;
using Docker.Swarmkit.V1;
using Skep.Store.Durability;

namespace Skep.Store.Tests.Durability;

[Needs(Need.Root)]
public sealed class FullDiskTests
{
    [Fact]
    public async Task A_full_disk_refuses_writes_and_takes_them_again_when_there_is_room()
    {
        using var directory = new TemporaryDirectory();
        Assert.True(Run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", directory.Path), "could not mount a tmpfs");
        try
        {
            var options = new LogOptions(directory.Path)
            {
                SegmentSizeBytes = 64 * 1024,
                SnapshotEveryEntries = 1_000_000,
            };
            await using Opened durable = await Opened.AsLeaderAsync(options);
            string filler = Path.Combine(directory.Path, "filler");
            await File.WriteAllBytesAsync(filler, new byte[700 * 1024]);
            int created = 0;
            StoreException refused = await Assert.ThrowsAsync<StoreException>(async () =>
            {
                for (; created < 10_000; created++)
                {
                    await durable.Store.UpdateAsync(tx => tx.Create(Services.Make($"s{created}", paddingBytes: 2_000)));
                }
            });
            Assert.Equal(StoreErrorKind.Full, refused.Kind);
            Assert.Contains(directory.Log, refused.Message, StringComparison.Ordinal);
            Assert.Equal(created, durable.Store.Read(v => v.Count<Service>()));
            Assert.Contains("may still be applied once there is free space", refused.Message, StringComparison.Ordinal);
            refused = await Assert.ThrowsAsync<StoreException>(() => durable.Store.UpdateAsync(tx => tx.Create(Services.Make("another"))));
            Assert.Equal(StoreErrorKind.Full, refused.Kind);

            using StoreSubscription commits = durable.Store.Subscribe();
            File.Delete(filler);
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            await commits.Commits.ReadAsync(timeout.Token);
            Assert.NotNull(durable.Store.Read(v => v.Get<Service>($"s{created}")));
            created++;
            await durable.Store.UpdateAsync(tx => tx.Create(Services.Make($"s{created++}")));
            await durable.DisposeAsync();
            await using Opened again = await Opened.AsLeaderAsync(options);
            Assert.Equal(created, again.Store.Read(v => v.Count<Service>()));
        }
        finally
        {
            Run("umount", directory.Path);
        }
    }

    // The log may find the disk full before the thread that proposed the write continues.
    [Fact]
    public async Task The_write_that_finds_the_disk_full_fails_however_soon_it_does()
    {
        using var directory = new TemporaryDirectory();
        Assert.True(Run("mount", "-t", "tmpfs", "-o", "size=128k", "tmpfs", directory.Path), "could not mount a tmpfs");
        try
        {
            for (int round = 0; round < 500; round++)
            {
                string state = Path.Combine(directory.Path, "state");
                await using (Opened durable = await Opened.AsLeaderAsync(new LogOptions(state) { SegmentSizeBytes = 64 * 1024 }))
                {
                    Task write = durable.Store.UpdateAsync(tx => tx.Create(Services.Make("large", paddingBytes: 128 * 1024)));

                    StoreException refused = await Assert.ThrowsAsync<StoreException>(() => write.WaitAsync(TimeSpan.FromSeconds(30)));
                    Assert.Equal(StoreErrorKind.Full, refused.Kind);
                }
                Directory.Delete(state, recursive: true);
            }
        }
        finally
        {
            Run("umount", directory.Path);
        }
    }

    private static bool Run(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
