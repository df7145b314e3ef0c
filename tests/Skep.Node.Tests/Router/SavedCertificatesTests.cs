using System.Security.Cryptography;
using Skep.Linux;
using Skep.Node.Services.Router;
using Skep.V1;

namespace Skep.Node.Tests.Router;

public sealed class SavedCertificatesTests : IDisposable
{
    private const int ProblemEvent = 8664;

    private static readonly SiteCertificate A = new() { Host = "a", Key = "key of a" }, B = new() { Host = "b", Key = "key of b" };

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-router-").FullName;
    private readonly KeptLog _log = new();
    private byte[]? _unlockKey;

    private string FilePath => Path.Combine(_directory, "certificates");

    public void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        _log.Dispose();
    }

    [Fact]
    public void Survive_a_restart_in_a_private_file_and_are_not_applied_twice()
    {
        Start(A, B);
        Assert.Equal(WholeFile.Secret, File.GetUnixFileMode(FilePath));

        SavedCertificates restarted = New();
        Assert.Equal([A, B], restarted.Load());
        (List<SiteCertificate> put, List<string> removed) = restarted.Apply(new() { Complete = true, Certificates = { A } });

        Assert.Empty(put);
        Assert.Equal(["b"], removed);
    }

    [Fact]
    public void The_last_removal_deletes_the_file_and_the_remains_of_an_interrupted_write()
    {
        SavedCertificates saved = Start(A);
        File.Copy(FilePath, Path.Combine(_directory, ".certificates.new"));

        saved.Apply(new() { RemovedHosts = { "a" } });
        saved.Save();

        Assert.Empty(Directory.GetFiles(_directory));
    }

    [Fact]
    public void Follow_autolock_its_rotation_and_its_end()
    {
        SavedCertificates saved = Start(A);
        foreach (byte[]? key in (byte[]?[])[RandomNumberGenerator.GetBytes(32), RandomNumberGenerator.GetBytes(32), null])
        {
            byte[]? previous = _unlockKey;
            _unlockKey = key;

            saved.Save();

            Assert.Equal([A], OnDisk().Read(key).Certificates);
            Assert.Equal(key, OnDisk().Read(key).UnlockKey);
            if (key is not null)
            {
                Assert.Throws<InvalidDataException>(() => OnDisk().Read(previous));
            }
        }
    }

    [Fact]
    public void A_file_from_before_the_lock_is_used_and_then_locked()
    {
        Start(A);
        _unlockKey = RandomNumberGenerator.GetBytes(32);

        SavedCertificates restarted = New();
        Assert.Equal([A], restarted.Load());
        restarted.Save();

        Assert.Throws<InvalidDataException>(() => OnDisk().Read(null));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    [InlineData(60)]
    public void A_corrupt_file_is_a_problem_until_the_leader_has_sent_all_certificates(int length)
    {
        Start(A);
        File.WriteAllBytes(FilePath, File.ReadAllBytes(FilePath)[..length]);

        SavedCertificates restarted = New();
        Assert.Empty(restarted.Load());
        Assert.Contains($"cannot read {FilePath}: it is corrupt", Assert.Single(restarted.Problems), StringComparison.Ordinal);
        Assert.Single(_log.Of(ProblemEvent));

        restarted.Apply(new() { Complete = true, Certificates = { B } });
        restarted.Save();
        Assert.Empty(restarted.Problems);
        Assert.Equal([B], New().Load());
    }

    [Fact]
    public void A_failed_write_keeps_the_old_file_and_is_a_problem_until_it_succeeds()
    {
        SavedCertificates saved = Start(A);
        DirectoryInfo obstacle = Directory.CreateDirectory(Path.Combine(_directory, ".certificates.new"));

        saved.Apply(new() { Certificates = { B } });
        saved.Save();
        saved.Save();
        Assert.StartsWith($"cannot update {FilePath}", Assert.Single(saved.Problems), StringComparison.Ordinal);
        Assert.Single(_log.Of(ProblemEvent));
        Assert.Equal([A], New().Load());

        obstacle.Delete();
        saved.Save();
        Assert.Empty(saved.Problems);
        Assert.Equal([A, B], New().Load());
    }

    [Fact]
    public void A_file_that_cannot_be_locked_is_deleted()
    {
        SavedCertificates saved = Start(A);
        Directory.CreateDirectory(Path.Combine(_directory, ".certificates.new"));
        _unlockKey = RandomNumberGenerator.GetBytes(32);

        saved.Save();

        Assert.False(File.Exists(FilePath));
    }

    private CertificateFile OnDisk() => new(FilePath, "node");

    private SavedCertificates New() => new(OnDisk(), () => _unlockKey, TimeProvider.System, _log);

    private SavedCertificates Start(params SiteCertificate[] certificates)
    {
        SavedCertificates saved = New();
        saved.Load();
        saved.Apply(new() { Complete = true, Certificates = { certificates } });
        saved.Save();
        return saved;
    }
}
