namespace Skep.Coordination.Client.Requests;

/// <summary>Adds the client's chroot in front of paths, and removes it from responses.</summary>
internal readonly record struct Chroot(string Prefix)
{
    /// <summary>What is wrong with a chroot; null if it is valid.</summary>
    public static string? FaultOf(string chroot) =>
        chroot.Length > 0 && chroot[0] != '/' ? $"the chroot '{chroot}' does not start with a slash"
        : chroot.EndsWith('/') || chroot.Contains("//", StringComparison.Ordinal)
            ? $"the chroot '{chroot}' is not a path: it must not end with a slash or contain two in a row"
        : null;

    public string Full(string path)
    {
        if (!path.StartsWith('/'))
        {
            throw new ArgumentException($"the path '{path}' does not start with a slash", nameof(path));
        }
        return Prefix.Length == 0 ? path : path.Length == 1 ? Prefix : Prefix + path;
    }

    /// <summary>Removes the chroot; a path outside it stays as it is.</summary>
    public string Short(string path) =>
        Prefix.Length == 0 || !path.StartsWith(Prefix, StringComparison.Ordinal) ? path
        : path.Length == Prefix.Length ? "/"
        : path[Prefix.Length] == '/' ? path[Prefix.Length..] : path;
}
