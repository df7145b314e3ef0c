namespace Skep.Acceptance.Running;

/// <summary>What <c>task cp</c> does with names that are not UTF-8, for containers and processes alike.</summary>
internal static class Latin1Names
{
    /// <summary>Copies such files to a task and back: as an archive they keep their bytes, otherwise the error names them.</summary>
    /// <param name="c">The cluster.</param>
    /// <param name="place">An existing directory that the task can write to, as TASK:PATH.</param>
    public static async Task AreKeptOrReportedAsync(SkepCluster c, string place)
    {
        string directory = Directory.CreateTempSubdirectory("skep-latin1-").FullName;
        try
        {
            _ = (await RunAsync("""mkdir d back; echo 0 > d/plain; echo 1 > "d/$(printf 'a\351')"; echo 2 > "d/$(printf 'a\350')" """)).Ok;

            IsRefused(await RunAsync("\"$0\" task cp d $1"), "2 files is not UTF-8: d/a\uFFFD, d/a\uFFFD. Nothing was copied");
            Assert.Equal(255, (await RunAsync("\"$0\" task cp $1/d/plain back")).Exit);
            IsRefused(await RunAsync("""  "$0" task cp d/plain "$1/$(printf 'b\351')"  """), "the path is not UTF-8");

            _ = (await RunAsync("tar -cf - d | \"$0\" task cp - $1; \"$0\" task cp $1/d - | tar -C back -xf -; diff -r d back/d")).Ok;

            IsRefused(await RunAsync("\"$0\" task cp $1/d again"), "2 files is not UTF-8: d/a\uFFFD, d/a\uFFFD. All other files");
            Assert.Equal("plain\n", (await RunAsync("ls again")).Ok);
        }
        finally
        {
            _ = (await Shell.RunAsync("rm", ["-r", directory])).Ok;
        }

        Task<Said> RunAsync(string script) => Shell.RunAsync(
            "sh",
            ["-ec", $"cd {directory}; {script}", Programs.Swarmctl, place],
            null,
            new Dictionary<string, string> { ["SWARM_SOCKET"] = c.Socket });
    }

    private static void IsRefused(Said said, string why)
    {
        Assert.Contains(why, said.Errors, StringComparison.Ordinal);
        Assert.Equal(255, said.Exit);
    }
}
