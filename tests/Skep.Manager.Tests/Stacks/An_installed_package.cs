using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Catalog;
using Skep.Manager.Pins;
using Skep.Manager.StackBackups;
using Skep.Manager.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Stacks;

/// <summary>The package "wiki" of the source "mine", as the stack "shop".</summary>
public sealed class An_installed_package
{
    private readonly StackCluster _c = new();
    private readonly CatalogService _catalog;

    public An_installed_package()
    {
        _c.Manager.Write(FinalizedRelease.Write);
        Array.ForEach(
            ["n1", "n2", "n3"],
            id => _c.Manager.Change(id, static n => n.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version));
        _catalog = new(_c.Store, _c.Manager.Time);
    }

    private string Password => Value("PASSWORD");

    [Fact]
    public async Task Keeps_its_password_through_a_repetition_an_upgrade_and_a_rollback()
    {
        await InstallAsync("1.0.0");
        string password = Password;
        Assert.Empty(_c.Plan(await PrepareAsync()).Actions());

        await InstallAsync("1.1.0", isUpgrade: true);
        _c.Start(new DeployStackRequest { Stack = _c.Store.Read(view => KeptDeployments.Find(view, Shop.Name, 1))!.Stack, RollbackTo = 1 });
        _c.Finish();

        Assert.Matches("^[A-Za-z0-9]{32}$", password);
        Assert.Equal(password, Password);
        Assert.Contains(password, _c.Store.CaptureLists().List<Secret>().Select(static secret => secret.Spec.Data.ToStringUtf8()));
        Assert.DoesNotContain(password, $"{_c.Service("db")}{_c.Get()}{_c.Plan(await PrepareAsync(isUpgrade: true))}");
    }

    [Fact]
    public async Task Keeps_its_password_as_long_as_its_volume()
    {
        await InstallAsync("1.0.0");
        string password = Password;
        RemoveStack();
        await InstallAsync("1.0.0");
        Assert.Equal(password, Password);

        RemoveStack();
        _c.Manager.Write(static tx => StoredVolumes.Kind.Keys(tx).ToList().ForEach(key => StoredVolumes.Kind.Remove(tx, key)));
        _c.Manager.Run(30);

        Assert.Null(_c.Store.Read(static view => SharedKinds.InstallationOf(view, Shop.Name)));
        await InstallAsync("1.0.0");
        Assert.NotEqual(password, Password);
    }

    [Fact]
    public async Task Can_be_repeated_after_an_interruption_at_each_write()
    {
        await PublishAsync("1.0.0");
        for (int writes = 0; _c.Stored() is null; writes++)
        {
            DeployStackRequest request = await PrepareAsync();
            Assert.True(Record.Exception(() => _c.Start(request, writes)) is null or StoreException or RpcException);
            Assert.InRange(writes, 0, 10);
            _c.ChangeLeader();
        }

        await InstallAsync("1.0.0");

        string secretId = _c.Service("db")!.Spec.Task.Container.Secrets[0].SecretId;
        Assert.Equal(Password, _c.Store.Read(view => view.Get<Secret>(secretId))!.Spec.Data.ToStringUtf8());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refuses_a_version_that_cannot_open_its_data_also_after_its_removal(bool isRemoved)
    {
        await InstallAsync("1.0.0");
        if (isRemoved)
        {
            RemoveStack();
        }
        await PublishAsync("2.0.0", from: ">=2.0.0");

        string error = Assert.Single(_c.Plan(await PrepareAsync(isUpgrade: !isRemoved)).AllErrors());

        Assert.Equal("stack shop has the data of wiki 1.0.0, which version 2.0.0 cannot take over. Dump and load it", error);
    }

    [Fact]
    public async Task Refuses_a_version_that_has_renamed_its_volume()
    {
        await InstallAsync("1.0.0");
        await PublishAsync("1.1.0", volume: "files");

        Assert.Contains(_c.Plan(await PrepareAsync(isUpgrade: true)).AllErrors(), static e => e.Contains("no longer mounts shop_data"));
    }

    [Fact]
    public async Task Is_not_upgraded_by_another_installation()
    {
        await InstallAsync("1.0.0");
        await PublishAsync("1.1.0");

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => PrepareAsync());

        Assert.EndsWith("swarmctl catalog upgrade shop", refusal.Status.Detail);
    }

    [Fact]
    public async Task Does_not_take_over_another_stack()
    {
        _c.Succeed(Shop.Usual());
        await PublishAsync("1.0.0");

        Assert.Equal(StatusCode.AlreadyExists, (await Assert.ThrowsAsync<RpcException>(() => PrepareAsync())).StatusCode);
        Assert.Equal(StatusCode.NotFound, (await Assert.ThrowsAsync<RpcException>(() => PrepareAsync(isUpgrade: true))).StatusCode);
    }

    [Fact]
    public async Task Is_restored_with_its_password_and_a_new_instance()
    {
        await InstallAsync("1.0.0");
        StackBackupManifest manifest = _c.Store.Read(view => new StackCapture(view, Shop.Name).ToManifest(_c.Manager.Now));

        StackSpec restored = new RestoredStack(manifest, new()).ToDeployment(static _ => true, []).Stack;

        Assert.Equal("wiki", restored.Package.Name);
        Assert.Equal(Password, restored.Values.Single(static value => value.Name == "PASSWORD").Value);
        Assert.DoesNotContain(Value("INSTANCE"), restored.Values.Select(static value => value.Value));
        Assert.Equal(["%secret.PASSWORD%", "%secret.INSTANCE%"], restored.Secrets.Select(static secret => secret.Data.ToStringUtf8()));
    }

    [Fact]
    public async Task Has_its_values_in_backups_after_a_change_of_its_owner()
    {
        await PublishAsync("1.0.0");
        _c.Start(new DeployStackRequest(await PrepareAsync()) { Owner = "team=shop" });

        await _c.Stacks.Grant(new() { Name = Shop.Name, RevokeAll = true }, StackCluster.Call);

        Assert.Equal(2, _c.Store.Read(static view => new StackCapture(view, Shop.Name)).Spec.Values.Count);
    }

    [Fact]
    public async Task Continues_a_failed_installation_with_an_upgrade_as_advised()
    {
        _c.Manager.FateOf = static _ => Orchestration.Fate.Rejected;
        await PublishAsync("1.0.0");
        _c.Start(await PrepareAsync());
        Assert.Equal(Deployment.Types.State.Failed, _c.Finish().State);
        Assert.EndsWith("swarmctl catalog upgrade shop", Assert.Single(DeploymentProblems.Find(_c.Store, _c.Why.Digest)).Describe().Fix);
        _c.Manager.FateOf = StackCluster.FateOf;

        await InstallAsync("1.0.0", isUpgrade: true);

        Assert.Empty(DeploymentProblems.Find(_c.Store, _c.Why.Digest));
    }

    [Fact]
    public async Task Keeps_its_images_until_an_upgrade()
    {
        await InstallAsync("1.0.0");

        Assert.True(Assert.Single((await PrepareAsync()).Stack.Services).KeepsDigest);
        Assert.False(Assert.Single((await PrepareAsync(isUpgrade: true)).Stack.Services).KeepsDigest);
    }

    [Fact]
    public async Task Shares_no_image_with_a_copy_in_another_source()
    {
        await _catalog.PutSource(new() { Name = "copy", Files = { Compose.Catalog.SourceFiles.BuiltIn } }, StackCluster.Call);

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(() => ShowAsync("copy/redis"));

        Assert.Contains("as package redis does: give it another tag", refusal.Status.Detail);
        Assert.Single((await ShowAsync("redis")).Images);

        Task<CatalogPackage> ShowAsync(string name) => _catalog.Show(new() { Package = name }, StackCluster.Call);
    }

    private string Value(string name) =>
        _c.Stacks.GetValues(new() { Name = Shop.Name }, StackCluster.Call).Result.Values.Single(value => value.Name == name).Value;

    private void RemoveStack()
    {
        _c.Remove();
        _c.Manager.Run(30);
        _c.ChangeLeader();
    }

    private async Task InstallAsync(string version, bool isUpgrade = false)
    {
        await PublishAsync(version);
        DeployStackResponse response = _c.Start(await PrepareAsync(isUpgrade));
        Assert.Empty(response.Plan.AllErrors());
        Assert.Equal(Deployment.Types.State.Succeeded, _c.Finish().State);
    }

    private async Task<DeployStackRequest> PrepareAsync(bool isUpgrade = false)
    {
        PreparedPackage prepared = await _catalog.Prepare(
            new() { Package = isUpgrade ? "" : "wiki", Stack = Shop.Name, IsUpgrade = isUpgrade }, StackCluster.Call);
        Assert.True(prepared.Stack is not null, $"{prepared.Problems}");
        return new() { Stack = prepared.Stack, Source = prepared.Source };
    }

    private Task<CatalogSource> PublishAsync(string version, string from = ">=1.0.0", string volume = "data")
    {
        string text = $$"""
            x-skep:
              name: wiki
              version: {{version}}
              upgrades-from: "{{from}}"
              upgrade-notes: Dump and load it
              inputs: { PASSWORD: { generate: password }, INSTANCE: { generate: instance } }
            services:
              db: { image: "db:{{version}}", secrets: [a-password, instance], volumes: ["{{volume}}:/data"] }
            secrets: { a-password: { environment: PASSWORD }, instance: { environment: INSTANCE } }
            volumes: { {{volume}}: }
            """;
        var file = new StackSource.Types.File { Path = "wiki/compose.yaml", Data = ByteString.CopyFromUtf8(text) };
        return _catalog.PutSource(new() { Name = "mine", Files = { file } }, StackCluster.Call);
    }
}
