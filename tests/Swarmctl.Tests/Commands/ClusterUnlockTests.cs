using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Commands;

public sealed class ClusterUnlockTests
{
    private const string Key = "SWMKEY-1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8";

    [Fact]
    public async Task The_key_comes_from_a_file_or_from_standard_input()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        string file = manager.Socket + ".key";
        await File.WriteAllTextAsync(file, Key + "\n", TestContext.Current.CancellationToken);

        Assert.Equal(
            "The manager is unlocked and starting\n", (await manager.RunAsync("cluster", "unlock", "--key-file", file)).Succeeds().Output);
        Assert.Equal(
            "The manager is unlocked and starting\n", (await manager.RunAsync($"  {Key}\n", ["cluster", "unlock"])).Succeeds().Output);
        Assert.Equal([Key, Key], manager.Unlocking.Keys);
    }

    [Fact]
    public async Task A_key_is_refused_as_an_argument()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        Assert.NotEqual(0, (await manager.RunAsync("cluster", "unlock", Key)).ExitCode);
        Assert.Empty(manager.Unlocking.Keys);
    }

    [Fact]
    public async Task A_missing_key_a_missing_file_and_a_too_large_file_are_reported()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        (await manager.RunAsync(
            "\n",
            ["cluster", "unlock"]))
                .Fails("no key was given: expected SWMKEY-1-…; run `swarmctl cluster unlock-key default` on another manager to get it");
        Assert.StartsWith("Error: invalid argument \"/nowhere/key\" for --key-file: ", (await manager.RunAsync(
            "cluster", "unlock", "--key-file", "/nowhere/key")).Errors, StringComparison.Ordinal);
        (await manager.RunAsync(
            new string('a', 5000), ["cluster", "unlock"])).Fails("this is not an unlock key: it is larger than 4096 bytes");
        Assert.Empty(manager.Unlocking.Keys);
    }

    [Fact]
    public async Task An_unlocked_manager_and_a_refused_key_have_different_errors()
    {
        await using FakeManager manager = await new FakeManager().StartAsync();
        manager.Unlocking.Refusal = new(Grpc.Core.StatusCode.Unimplemented, "Service is unimplemented.");
        (await manager.RunAsync(Key, ["cluster", "unlock"])).Fails("this manager is not locked");
        manager.Unlocking.Refusal = new(Grpc.Core.StatusCode.PermissionDenied, "wrong unlock key");
        (await manager.RunAsync(Key, ["cluster", "unlock"])).Fails("wrong unlock key");
    }
}
