namespace Skep.TestCluster;

/// <summary>The binaries in a location that process tasks, which run as their own users, can read.</summary>
internal static class ReadablePrograms
{
    private static readonly Lazy<string> Place = new(Find);

    /// <summary>The swarmd to start nodes with.</summary>
    public static string Swarmd => Path.Combine(Place.Value, "swarmd");

    private static string Find()
    {
        const UnixFileMode Enter = UnixFileMode.OtherExecute | UnixFileMode.OtherRead;
        for (DirectoryInfo? directory = new(Programs.Directory); directory is not null; directory = directory.Parent)
        {
            if (!directory.UnixFileMode.HasFlag(UnixFileMode.OtherExecute))
            {
                return Copy(Enter);
            }
        }
        return Programs.Directory;
    }

    private static string Copy(UnixFileMode enter)
    {
        DirectoryInfo copy = Directory.CreateTempSubdirectory("skep-programs-");
        copy.UnixFileMode |= enter;
        foreach (string file in Directory.EnumerateFiles(Programs.Directory))
        {
            File.Copy(file, Path.Combine(copy.FullName, Path.GetFileName(file)));
        }
        AppDomain.CurrentDomain.ProcessExit += (_, _) => copy.Delete(recursive: true);
        return copy.FullName;
    }
}
