using System.Security.Cryptography;
using System.Text;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Linux;

namespace Skep.Identity;

/// <summary>Loads and saves a node's identity in its state directory.</summary>
public static class NodeIdentityStore
{
    /// <summary>Loads the root CA; null if the node has none yet.</summary>
    /// <exception cref="CertificateException">The file is not a bundle of CA certificates.</exception>
    public static RootCa? LoadRoot(StateDirectory state)
    {
        return File.Exists(state.RootCertificate) ? RootCa.FromBundle(File.ReadAllBytes(state.RootCertificate)) : null;
    }

    /// <summary>Saves the root CA's bundle, without its key.</summary>
    public static void SaveRoot(StateDirectory state, RootCa root)
    {
        state.Create();
        if (File.Exists(state.RootCertificate) && File.ReadAllBytes(state.RootCertificate) is var former
            && !former.SequenceEqual(root.BundlePem))
        {
            IEnumerable<string> digests = FormerRoots(state).Append(Convert.ToHexStringLower(SHA256.HashData(former))).Distinct();
            WholeFile.Write(state.FormerRoots, Encoding.ASCII.GetBytes(string.Join('\n', digests)), WholeFile.Public);
        }

        WholeFile.Write(state.RootCertificate, root.BundlePem, WholeFile.Public);
    }

    /// <summary>Whether a digest, as in a join token, is that of a root CA that this node has trusted before a rotation.</summary>
    public static bool WasRoot(StateDirectory state, ReadOnlySpan<byte> digest) =>
        FormerRoots(state).Contains(Convert.ToHexStringLower(digest));

    /// <summary>Loads the identity; null if the node has none yet.</summary>
    /// <param name="keys">The key file, with the unlock key if there is one.</param>
    /// <param name="now">When the certificate must be valid.</param>
    /// <param name="allowExpired">Whether an expired certificate is acceptable: a manager that was down for long may renew its own.</param>
    /// <exception cref="KeyLockedException">The node is locked.</exception>
    /// <exception cref="CertificateException">The files do not match, or the certificate is not valid.</exception>
    public static NodeIdentity? Load(StateDirectory state, NodeKeyFile keys, DateTimeOffset now, bool allowExpired = false)
    {
        if (LoadRoot(state) is not { } root || !keys.Exists)
        {
            return null;
        }

        NodeKey key = keys.Read();
        return NodeIdentity.Create(keys.ReadCertificate(), key.PrivateKeyPem, root, now, allowExpired);
    }

    private static string[] FormerRoots(StateDirectory state) => File.Exists(state.FormerRoots) ? File.ReadAllLines(state.FormerRoots) : [];
}
