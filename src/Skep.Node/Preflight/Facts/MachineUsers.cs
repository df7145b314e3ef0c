namespace Skep.Node.Preflight.Facts;

/// <summary>The names of this machine's users.</summary>
internal static class MachineUsers
{
    /// <summary>The name for a UID; the UID itself if /etc/passwd lacks it.</summary>
    public static string NameOf(string uid)
    {
        try
        {
            return File.ReadLines("/etc/passwd").Select(static line => line.Split(':')).FirstOrDefault(
                user => user.Length > 2 && user[2] == uid)?[0] ?? uid;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return uid;
        }
    }
}
