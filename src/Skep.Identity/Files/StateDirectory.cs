using Skep.Linux;

namespace Skep.Identity.Files;

/// <summary>
/// The directory in which a node keeps its identity. The file names are SwarmKit's, so that tools that read them still work.
/// </summary>
public sealed class StateDirectory
{
    /// <summary>Sets the names of the files below <paramref name="root"/>, without touching them.</summary>
    public StateDirectory(string root)
    {
        Root = Path.GetFullPath(root);
        CertificatesDirectory = Path.Combine(Root, "certificates");
    }

    /// <summary>The state directory itself, an absolute path.</summary>
    public string Root { get; }

    /// <summary>The directory for the certificates, with mode 0700.</summary>
    public string CertificatesDirectory { get; }

    /// <summary>The node's certificate and its intermediates, as PEM.</summary>
    public string NodeCertificate => Path.Combine(CertificatesDirectory, "swarm-node.crt");

    /// <summary>The node's private key, as PEM, with the data keys in its headers.</summary>
    public string NodeKey => Path.Combine(CertificatesDirectory, "swarm-node.key");

    /// <summary>The root CA's bundle, as PEM.</summary>
    public string RootCertificate => Path.Combine(CertificatesDirectory, "swarm-root-ca.crt");

    /// <summary>The digests of the root CAs that rotations have replaced.</summary>
    public string FormerRoots => Path.Combine(CertificatesDirectory, "former-roots");

    /// <summary>The managers that this node knows.</summary>
    public string KnownManagers => Path.Combine(Root, "state.json");

    /// <summary>Creates the directories, accessible only to the owner.</summary>
    public void Create()
    {
        WholeFile.MakeOwnerOnlyDirectory(Root);
        WholeFile.MakeOwnerOnlyDirectory(CertificatesDirectory);
    }
}
