using System.CommandLine;
using System.Net;
using System.Net.Security;
using Skep.Node.Addresses;

namespace Skep.Node.Services;

/// <summary>
/// The flags of a listener for clients: <c>--NAME</c> for the address, <c>--NAME-tls*</c> and <c>--NAME-insecure</c>. A listener never
/// serves plaintext beyond the loopback without <c>--NAME-insecure</c>: it either enables TLS itself or refuses to start.
/// </summary>
internal sealed class ListenerFlags
{
    private readonly int _examplePort;

    private ListenerFlags(string name, int examplePort, string help, string? tlsHelp, string? clientCaHelp)
    {
        _examplePort = examplePort;
        Address = Flag.Text(name, help);
        ClusterTls = tlsHelp is null ? null : Flag.Switch($"{name}-tls", tlsHelp);
        Certificate = Flag.FilePath($"{name}-tls-cert", "Use TLS with the certificate in this PEM file instead of one from the cluster CA");
        Key = Flag.FilePath($"{name}-tls-key", $"PEM file with the private key for {Certificate.Name}");
        ClientCa = clientCaHelp is null ? null : Flag.FilePath($"{name}-tls-ca", clientCaHelp);
        Insecure = Flag.Switch($"{name}-insecure", "Allow plaintext on non-loopback addresses. Exposes passwords and data to the network");
    }

    public Option<string> Address { get; }

    public Option<bool>? ClusterTls { get; }

    public Option<string> Certificate { get; }

    public Option<string> Key { get; }

    public Option<string>? ClientCa { get; }

    public Option<bool> Insecure { get; }

    /// <summary>All flags, in the order of the help text.</summary>
    public IEnumerable<Option> All => new Option?[] { Address, ClusterTls, Certificate, Key, ClientCa, Insecure }.OfType<Option>();

    /// <summary>A listener that enables TLS itself on a non-loopback address. It has no <c>--NAME-tls</c>.</summary>
    public static ListenerFlags WithAutomaticTls(string name, int examplePort, string help) => new(name, examplePort, help, null, null);

    /// <summary>A listener that rejects a non-loopback address unless a flag enables TLS or allows plaintext.</summary>
    /// <param name="clientCaHelp">Describes <c>--NAME-tls-ca</c>; null if the listener has no such flag.</param>
    public static ListenerFlags WithExplicitTls(string name, int examplePort, string help, string tlsHelp, string? clientCaHelp = null) =>
        new(name, examplePort, help, tlsHelp, clientCaHelp);

    /// <summary>The listen address; null if the listener is disabled.</summary>
    /// <exception cref="NodeStartException">It is invalid.</exception>
    public IPEndPoint? Listen(ParseResult flags) =>
        flags.GetValue(Address) is { } text ? ListenAddress.ParseOrLoopback(text, Address.Name, _examplePort) : null;

    public IEnumerable<ServicePort> Ports(ParseResult flags, bool isForManagersOnly) =>
        Listen(flags) is { } listen ? [new(Address.Name, listen, isForManagersOnly)] : [];

    public bool HasTls(ParseResult flags) => flags.GetValue(Certificate) is not null || UsesClusterCertificate(flags);

    public bool UsesClusterCertificate(ParseResult flags) =>
        flags.GetValue(Certificate) is null && (ClusterTls is null ? NeedsTls(flags) : flags.GetValue(ClusterTls));

    /// <summary>The TLS options for a connection to a local address; null for plaintext.</summary>
    /// <param name="cluster">The options with a certificate from the cluster CA.</param>
    /// <exception cref="NodeStartException">A file cannot be read.</exception>
    public Func<IPAddress, SslServerAuthenticationOptions>? Tls(
        ParseResult flags, Func<IPAddress, SslServerAuthenticationOptions>? cluster) =>
        PathIn(flags, Certificate) is { } certificate && PathIn(flags, Key) is { } key
            ? CertificateFiles.Load(Address.Name, certificate, key, PathIn(flags, ClientCa))
            : UsesClusterCertificate(flags) ? cluster : null;

    /// <summary>Validates the flags and the files they name.</summary>
    /// <param name="dependents">Other flags of the service that are invalid without the address.</param>
    /// <exception cref="NodeStartException">A flag is invalid, or conflicts with another.</exception>
    public void Check(ParseResult flags, params IEnumerable<Option> dependents)
    {
        Flag.Need(flags, Address, $"specify the listen address, for example {Address.Name} {_examplePort}", [.. All, .. dependents]);
        Flag.Need(flags, Key, "specify the certificate and its private key", Certificate);
        Flag.Need(flags, Certificate, "specify the certificate and its private key", Key);
        if (NeedsTls(flags) && !HasTls(flags))
        {
            throw new NodeStartException(
                $"{Address.Name} {flags.GetValue(Address)}: a non-loopback address requires TLS; add {ClusterTls!.Name}, or "
                + $"{Certificate.Name} and {Key.Name}, or {Insecure.Name} on a trusted network");
        }
        _ = Tls(flags, cluster: null);
    }

    /// <summary>Rejects <c>--NAME-tls</c> together with <c>--NAME-tls-cert</c>. Without this check, the latter takes precedence.</summary>
    /// <exception cref="NodeStartException">Both are set.</exception>
    public void RejectTwoCertificates(ParseResult flags)
    {
        if (flags.GetValue(ClusterTls!) && flags.GetValue(Certificate) is not null)
        {
            throw new NodeStartException(
                $"{ClusterTls!.Name} and {Certificate.Name} cannot be combined: use the cluster's certificate or your own");
        }
    }

    /// <summary>The error for an address that cannot be bound.</summary>
    public NodeStartException CannotListen(ParseResult flags, Exception e) => new(
        $"{Address.Name} {flags.GetValue(Address)}: {e.GetBaseException().Message}; choose another port, or stop the process that uses it",
        e);

    private bool NeedsTls(ParseResult flags) =>
        Listen(flags) is { } listen && !IPAddress.IsLoopback(listen.Address) && !flags.GetValue(Insecure);

    private static string? PathIn(ParseResult flags, Option<string>? flag) =>
        flag is not null && flags.GetValue(flag) is { } path ? Path.GetFullPath(path) : null;
}
