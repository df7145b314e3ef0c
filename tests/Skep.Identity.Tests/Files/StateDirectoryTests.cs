using Skep.Identity.Files;
using Skep.Identity.Tests.Support;

namespace Skep.Identity.Tests.Files;

public sealed class StateDirectoryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_state_directory_is_for_its_owner_alone()
    {
        var state = new StateDirectory(Path.Combine(_directory.Root, "state"));
        state.Create();

        const UnixFileMode ownerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Assert.Equal(ownerOnly, File.GetUnixFileMode(state.Root));
        Assert.Equal(ownerOnly, File.GetUnixFileMode(state.CertificatesDirectory));
    }

    [Fact]
    public void Known_managers_are_kept_as_SwarmKit_keeps_them()
    {
        var state = new StateDirectory(_directory.Root);
        KnownManagers.Save(state, [new KnownManager("n1", "10.0.0.1:4242"), new KnownManager("", "10.0.0.2:4242")]);

        Assert.Equal(
            """[{"node_id":"n1","addr":"10.0.0.1:4242"},{"node_id":"","addr":"10.0.0.2:4242"}]""", File.ReadAllText(state.KnownManagers));
        Assert.Equal(["10.0.0.1:4242", "10.0.0.2:4242"], KnownManagers.Load(state).Select(m => m.Address));
    }

    [Fact]
    public void A_new_node_knows_no_managers() => Assert.Empty(KnownManagers.Load(new StateDirectory(_directory.Root)));

    [Fact]
    public void A_corrupt_list_of_managers_is_named()
    {
        var state = new StateDirectory(_directory.Root);
        File.WriteAllText(state.KnownManagers, "{half");

        InvalidDataException refusal = Assert.Throws<InvalidDataException>(() => KnownManagers.Load(state));
        Assert.Contains(state.KnownManagers, refusal.Message, StringComparison.Ordinal);
        Assert.Contains("--join-addr", refusal.Message, StringComparison.Ordinal);
    }
}
