using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Coordination;
using Skep.Node.Services;
using Skep.Node.Services.Coordination;

namespace Skep.Node.Tests.Coordination;

/// <summary>What swarmd's flags make of the service.</summary>
public sealed class Flags_of_coordination : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-coordination-").FullName;

    [Fact]
    public void Without_an_address_no_clients_are_served()
    {
        Assert.Null(Read().Listen);
    }

    [Theory]
    [InlineData("2181", "127.0.0.1:2181")]
    [InlineData("127.0.0.1:2181", "127.0.0.1:2181")]
    [InlineData("localhost:2181", "127.0.0.1:2181")]
    [InlineData("[::1]:2181", "[::1]:2181")]
    public void A_port_alone_is_one_of_the_loopback(string flag, string endpoint)
    {
        CoordinationOptions read = Read("--coordination", flag);
        Assert.Equal(IPEndPoint.Parse(endpoint), read.Listen);
        Assert.Equal((false, null, 60, 0xfffff), (read.LinearizableReads, read.Tls, read.MaxConnectionsPerAddress, read.MaxBufferBytes));
        Assert.Equal(["isro", "mntr", "ruok", "srvr"], read.Words.Order());
    }

    [Theory]
    [InlineData("--coordination-tls", false)]
    [InlineData("--coordination-insecure", true)]
    public void Other_machines_are_served_by_TLS_or_where_the_user_accepts_to_go_without(string flag, bool insecure)
    {
        CoordinationOptions read = Read("--coordination", "0.0.0.0:2181", flag);
        Assert.Equal(IPAddress.Any, read.Listen!.Address);
        Assert.Equal(insecure, read.AllowPasswordsInClear);
    }

    [Fact]
    public void Users_are_read_from_their_file()
    {
        string file = Users("# who may\n\nbee:honey:and wax\nqueen: \n");
        CoordinationOptions read = Read("--coordination", "2181", "--coordination-sasl-users", file, "--coordination-audit", "/tmp/audit");
        Assert.Equal([("bee", "honey:and wax"), ("queen", " ")], read.SaslUsers!.Select(static u => (u.Key, u.Value)));
        Assert.Equal("/tmp/audit", read.AuditFile);
    }

    [Theory]
    [InlineData("bee", "line 1: expected name:password")]
    [InlineData("a:b\n:honey", "line 2: expected name:password")]
    [InlineData("a:b\nbee:", "line 2: expected name:password")]
    [InlineData("bee:honey\nbee:wax", "line 2: duplicate user bee")]
    [InlineData("# none\n", "the file contains no users; expected one name:password per line")]
    public void Lines_that_are_no_users_are_named_without_their_passwords(string lines, string why)
    {
        string file = Users(lines);
        string message = Refused(file);
        Assert.Equal($"--coordination-sasl-users {file}{(why.StartsWith("line", StringComparison.Ordinal) ? "," : ":")} {why}", message);
    }

    [Theory]
    [InlineData(UnixFileMode.OtherRead)]
    [InlineData(UnixFileMode.GroupRead)]
    [InlineData(UnixFileMode.GroupWrite)]
    public void A_file_of_users_that_others_can_read_or_write_is_refused(UnixFileMode mode)
    {
        string file = Users("bee:honey");
        File.SetUnixFileMode(file, File.GetUnixFileMode(file) | mode);
        Assert.Contains($"chmod 600 {file}", Refused(file), StringComparison.Ordinal);
    }

    private string Refused(string file) =>
        Assert.Throws<NodeStartException>(
            () => Read("--coordination", "2181", "--coordination-sasl-users", file)).Message;

    private string Users(string lines)
    {
        string file = Path.Combine(_directory, "users");
        File.WriteAllText(file, lines);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return file;
    }

    [Fact]
    public void What_is_said_is_taken()
    {
        CoordinationOptions read = Read(
            "--coordination", "2181", "--coordination-reads", "linearizable", "--coordination-words", "ruok, stat",
            "--coordination-enforce-quotas", "--coordination-max-connections-per-address", "0",
            "--coordination-max-buffer-bytes", "4193280");
        Assert.True(read.EnforceQuotas);
        Assert.Equal((true, 0, 4_193_280), (read.LinearizableReads, read.MaxConnectionsPerAddress, read.MaxBufferBytes));
        Assert.Equal(["ruok", "stat"], read.Words.Order());
    }

    [Theory]
    [InlineData("*")]
    [InlineData("ruok, *")]
    public void A_star_is_every_word(string words)
    {
        CoordinationOptions read = Read("--coordination", "2181", "--coordination-words", words);
        Assert.Equal(CoordinationOptions.AllWords.Order(), read.Words.Order());
    }

    [Fact]
    public void A_word_that_there_is_not_is_refused_with_all_that_there_are()
    {
        string message = Assert.Throws<NodeStartException>(
            () => Read("--coordination", "2181", "--coordination-words", "ruok,dirs")).Message;
        Assert.StartsWith("--coordination-words ruok,dirs: \"dirs\" is not one of conf, cons, ", message, StringComparison.Ordinal);
        Assert.EndsWith("wchs, or * for all", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_certificate_of_ones_own_is_presented_and_clients_are_asked_for_theirs_where_there_is_an_authority(bool authority)
    {
        (string certificate, string key) = WriteCertificate("own");
        string[] roots = authority ? ["--coordination-tls-ca", certificate] : [];
        CoordinationOptions read = Read(
            ["--coordination", "0.0.0.0:2181", "--coordination-tls-cert", certificate, "--coordination-tls-key", key, .. roots]);
        SslServerAuthenticationOptions tls = read.Tls!(IPAddress.Loopback);
        Assert.Equal(authority, tls.ClientCertificateRequired);
        Assert.Equal("CN=own", tls.ServerCertificateContext!.TargetCertificate.Subject);
    }

    [Fact]
    public void A_key_of_another_certificate_is_refused()
    {
        (string certificate, _) = WriteCertificate("own");
        (_, string key) = WriteCertificate("other");
        Assert.StartsWith(
            $"--coordination-tls-key {key}: expected the private key of {certificate}",
            Assert.Throws<NodeStartException>(
                () => Read("--coordination", "2181", "--coordination-tls-cert", certificate, "--coordination-tls-key", key)).Message,
            StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static CoordinationOptions Read(params string[] flags) => CoordinationFlags.Read(NodeServices.Parse(flags));

    private (string Certificate, string Key) WriteCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        (string, string) files = (Path.Combine(_directory, name + ".crt"), Path.Combine(_directory, name + ".key"));
        File.WriteAllText(files.Item1, certificate.ExportCertificatePem());
        File.WriteAllText(files.Item2, key.ExportPkcs8PrivateKeyPem());
        return files;
    }
}
