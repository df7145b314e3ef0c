using System.Security.Cryptography.X509Certificates;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Linux;

namespace Skep.Node.Preflight.Facts;

/// <summary>Inspects the state directory without modifying it.</summary>
internal static class StateProbe
{
    private const int Exists = 0;
    private const int MayEnter = 1;
    private const int MayWrite = 2;
    private const int MayRead = 4;

    public static StateFacts Read(string directory)
    {
        var state = new StateDirectory(directory);
        string user = Environment.UserName;
        bool isReadable = Libc.Access(state.Root, Exists) != 0
            ? Libc.Access(ExistingParent(state.Root), MayEnter) == 0
            : Libc.Access(state.Root, MayRead | MayEnter) == 0;
        return new StateFacts(state.Root, user, isReadable, isReadable ? Member(state) : null);
    }

    /// <summary>Whether this user can create the path, or write to it if it is a directory.</summary>
    public static bool CanWrite(string path) => Libc.Access(ExistingParent(path), MayEnter | MayWrite) == 0;

    /// <summary>The path itself if it is a directory, otherwise its nearest existing parent.</summary>
    public static string ExistingParent(string path)
    {
        string directory = Path.GetFullPath(path);
        while (!Directory.Exists(directory) && Path.GetDirectoryName(directory) is { } parent)
        {
            directory = parent;
        }
        return directory;
    }

    // The certificate is not verified here: the daemon does that, and may need an unlock key.
    private static NodeSubject? Member(StateDirectory state)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(state.NodeCertificate));
            return NodeSubject.Of(certificate);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CertificateException
            or System.Security.Cryptography.CryptographicException)
        {
            return null;
        }
    }
}
