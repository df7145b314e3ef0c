using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Skep.Manager.Tests.Control;

public sealed class SecretAndConfigTests : IDisposable
{
    private const string NameWords =
        "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]";
    private readonly ControlCluster _cluster = new();

    [Fact]
    public async Task A_secrets_data_is_stored_and_never_returned()
    {
        Secret made = await _cluster.CreateSecret("key");
        Secret got = (await _cluster.Api.GetSecret(new() { SecretId = made.Id }, null!)).Secret;
        Secret listed = Assert.Single((await _cluster.Api.ListSecrets(new(), null!)).Secrets);
        Secret updated = (await _cluster.Api.UpdateSecret(
            new() { SecretId = made.Id, SecretVersion = got.Meta.Version, Spec = got.Spec }, null!)).Secret;
        Assert.All([made, got, listed, updated], s => Assert.True(s.Spec.Data.IsEmpty));
        Assert.Equal("s3cret", _cluster.Get<Secret>(made.Id).Spec.Data.ToStringUtf8());
    }

    [Fact]
    public async Task A_config_s_data_is_shown()
    {
        Config made = await _cluster.CreateConfig("conf");
        Assert.Equal("x=1", (await _cluster.Api.GetConfig(new() { ConfigId = made.Id }, null!)).Config.Spec.Data.ToStringUtf8());
    }

    [Theory]
    [InlineData("", "name must be provided")]
    [InlineData(".a", NameWords)]
    [InlineData("a-", NameWords)]
    [InlineData("a b", NameWords)]
    [InlineData("long", NameWords)]
    public async Task A_bad_name_is_refused_and_nothing_is_created(string name, string words)
    {
        name = name == "long" ? new string('a', 65) : name;
        await ControlCluster.Refused(StatusCode.InvalidArgument, words, () => _cluster.CreateSecret(name));
        await ControlCluster.Refused(StatusCode.InvalidArgument, words, () => _cluster.CreateConfig(name));
        Assert.Equal(0, _cluster.Count<Secret>() + _cluster.Count<Config>());
    }

    [Fact]
    public async Task Names_may_contain_dots_and_are_unique()
    {
        await _cluster.CreateSecret("a.b_c-d");
        await _cluster.CreateConfig("a.b_c-d");
        await ControlCluster.Refused(StatusCode.AlreadyExists, "secret a.b_c-d already exists", () => _cluster.CreateSecret("a.b_c-d"));
        await ControlCluster.Refused(StatusCode.AlreadyExists, "config a.b_c-d already exists", () => _cluster.CreateConfig("a.b_c-d"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(500 * 1024)]
    public Task A_secret_is_neither_empty_nor_too_large(int sizeBytes) => ControlCluster.Refused(
        StatusCode.InvalidArgument,
        "secret data must be larger than 0 and less than 512000 bytes",
        () => _cluster.CreateSecret("key", new string('x', sizeBytes)));

    [Theory]
    [InlineData(0)]
    [InlineData(1000 * 1024)]
    public Task A_config_is_neither_empty_nor_too_large(int sizeBytes) => ControlCluster.Refused(
        StatusCode.InvalidArgument,
        "config data must be larger than 0 and less than 1024000 bytes",
        () => _cluster.CreateConfig("conf", new string('x', sizeBytes)));

    [Fact]
    public async Task The_largest_allowed_objects_are_accepted()
    {
        await _cluster.CreateSecret("key", new string('x', (500 * 1024) - 1));
        await _cluster.CreateConfig("conf", new string('x', (1000 * 1024) - 1));
    }

    [Fact]
    public async Task Only_labels_change()
    {
        Secret secret = await _cluster.CreateSecret("key");
        Config config = await _cluster.CreateConfig("conf");
        var labelled = new Annotations { Name = "key", Labels = { ["a"] = "b" } };
        await _cluster.Api.UpdateSecret(
            new() { SecretId = secret.Id, SecretVersion = secret.Meta.Version, Spec = new() { Annotations = labelled } }, null!);
        Assert.Equal("b", _cluster.Get<Secret>(secret.Id).Spec.Annotations.Labels["a"]);
        Assert.Equal("s3cret", _cluster.Get<Secret>(secret.Id).Spec.Data.ToStringUtf8());

        const string Words = "only updates to Labels are allowed";
        await ControlCluster.Refused(StatusCode.InvalidArgument, Words, () => _cluster.Api.UpdateSecret(
            new()
            {
                SecretId = secret.Id,
                SecretVersion = secret.Meta.Version,
                Spec = new() { Annotations = labelled, Data = ByteString.CopyFromUtf8("other") },
            }, null!));
        await ControlCluster.Refused(StatusCode.InvalidArgument, Words, () => _cluster.Api.UpdateConfig(
            new() { ConfigId = config.Id, ConfigVersion = config.Meta.Version, Spec = new() { Annotations = new() { Name = "other" } } },
            null!));
        await ControlCluster.Refused(StatusCode.Unknown, "update out of sequence", () => _cluster.Api.UpdateSecret(
            new() { SecretId = secret.Id, SecretVersion = secret.Meta.Version, Spec = new() { Annotations = labelled } }, null!));
    }

    [Fact]
    public async Task An_object_in_use_is_not_removed_and_the_error_names_its_users()
    {
        Secret secret = await _cluster.CreateSecret("key");
        Config config = await _cluster.CreateConfig("conf");
        foreach (string name in new[] { "two", "one" })
        {
            ServiceSpec spec = ControlCluster.ServiceSpec(name);
            spec.Task.Container.Secrets.Add(
                new SecretReference { SecretId = secret.Id, SecretName = "key", File = new() { Name = "key" } });
            spec.Task.Container.Configs.Add(
                new ConfigReference { ConfigId = config.Id, ConfigName = "conf", File = new() { Name = "conf" } });
            await _cluster.CreateService(spec);
        }
        await ControlCluster.Refused(
            StatusCode.InvalidArgument,
            "secret 'key' is in use by the following services: one, two",
            () => _cluster.Api.RemoveSecret(new() { SecretId = secret.Id }, null!));
        await ControlCluster.Refused(
            StatusCode.InvalidArgument,
            "config 'conf' is in use by the following services: one, two",
            () => _cluster.Api.RemoveConfig(new() { ConfigId = config.Id }, null!));
    }

    [Fact]
    public async Task The_certificate_of_routes_must_exist_and_is_not_removed()
    {
        ServiceSpec spec = ControlCluster.ServiceSpec("web");
        spec.Annotations.Labels["skep.route-certificate"] = "TLS";
        await ControlCluster.RefusedAbout(StatusCode.InvalidArgument, "secret not found: TLS", () => _cluster.CreateService(spec));

        Secret secret = await _cluster.CreateSecret("tls");
        await _cluster.CreateService(spec);

        await ControlCluster.Refused(
            StatusCode.InvalidArgument,
            "secret 'tls' is in use by the following service: web",
            () => _cluster.Api.RemoveSecret(new() { SecretId = secret.Id }, null!));
    }

    [Fact]
    public async Task Names_and_prefixes_are_alternatives_and_internal_secrets_are_hidden()
    {
        Secret a = await _cluster.CreateSecret("alpha");
        Secret b = await _cluster.CreateSecret("beta");
        _cluster.Add(new Secret { Id = "hidden", Internal = true, Spec = new() { Annotations = new() { Name = "gamma" } } });
        RepeatedField<Secret> both = (await _cluster.Api.ListSecrets(
            new() { Filters = new() { Names = { "ALPHA" }, IdPrefixes = { b.Id } } }, null!)).Secrets;
        Assert.Equal(new[] { a.Id, b.Id }.Order(StringComparer.Ordinal), both.Select(s => s.Id));
        Assert.Equal(2, (await _cluster.Api.ListSecrets(new(), null!)).Secrets.Count);
    }

    [Fact]
    public async Task A_removed_object_is_not_found_any_more()
    {
        Secret secret = await _cluster.CreateSecret("key");
        Config config = await _cluster.CreateConfig("conf");
        await _cluster.Api.RemoveSecret(new() { SecretId = secret.Id }, null!);
        await _cluster.Api.RemoveConfig(new() { ConfigId = config.Id }, null!);
        await ControlCluster.Refused(
            StatusCode.NotFound,
            $"could not find secret {secret.Id}",
            () => _cluster.Api.RemoveSecret(new() { SecretId = secret.Id }, null!));
        await ControlCluster.Refused(
            StatusCode.NotFound,
            $"could not find config {config.Id}",
            () => _cluster.Api.RemoveConfig(new() { ConfigId = config.Id }, null!));
        await ControlCluster.Refused(
            StatusCode.NotFound, $"secret {secret.Id} not found", () => _cluster.Api.GetSecret(new() { SecretId = secret.Id }, null!));
        await ControlCluster.Refused(StatusCode.InvalidArgument, "secret ID must be provided", () => _cluster.Api.GetSecret(new(), null!));
        await ControlCluster.Refused(
            StatusCode.InvalidArgument, "config ID must be provided", () => _cluster.Api.RemoveConfig(new(), null!));
    }

    [Fact]
    public async Task A_secret_driver_is_refused()
    {
        await ControlCluster.Refused(StatusCode.InvalidArgument, "secret driver must have a name", () => Make(new()));
        await ControlCluster.RefusedAbout(
            StatusCode.Unimplemented, "secret driver vault cannot be used", () => Make(new() { Name = "vault" }));
        Task Make(Driver driver) =>
            _cluster.Api.CreateSecret(new() { Spec = new() { Annotations = new() { Name = "key" }, Driver = driver } }, null!);
    }

    public void Dispose() => _cluster.Dispose();
}
