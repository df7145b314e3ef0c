using Docker.Swarmkit.V1;
using Skep.Compose.Files;
using Skep.Compose.Translation;
using Skep.Specs.Templates;
using Skep.V1;
using MountType = Docker.Swarmkit.V1.Mount.Types.Type;

namespace Skep.Compose.Tests.Translation;

public sealed class Translated_mounts_and_files
{
    [Fact]
    public void Name_and_label_volumes_as_Docker_does()
    {
        var result = Translated.OfWeb(
            "volumes: ['data:/data', 'old:/old:ro', '/etc/localtime:/etc/localtime:ro']",
            rest: "volumes:\n  data: {driver_opts: {type: nfs}}\n  old: {external: true}");

        Assert.Equal(
            [
                new Mount
                {
                    Type = MountType.Volume, Source = "shop_data", Target = "/data",
                    VolumeOptions = new()
                    {
                        Labels = { ["com.docker.stack.namespace"] = "shop" }, DriverConfig = new() { Options = { ["type"] = "nfs" } },
                    },
                },
                new Mount { Type = MountType.Volume, Source = "old", Target = "/old", Readonly = true, VolumeOptions = new() },
                new Mount { Type = MountType.Bind, Source = "/etc/localtime", Target = "/etc/localtime", Readonly = true },
            ],
            result.Container.Mounts);
    }

    [Theory]
    [InlineData("/data", "each new task gets an empty volume")]
    [InlineData("/var/log/web:/data", "/var/log/web is not created")]
    public void Warn_where_data_does_not_follow_the_tasks(string volume, string warning) =>
        Assert.Contains(warning, Assert.Single(Translated.OfWeb($"volumes: ['{volume}', '/var/run/docker.sock:/s']").Warnings));

    [Fact]
    public void Ask_for_a_data_directory_to_be_created_at_the_first_start()
    {
        var result = Translated.OfWeb("volumes: ['/srv/data/:/data', '/srv/static:/static:ro']");

        Assert.Equal("/srv/data", result.Web.Annotations.Labels["skep.bind-create"]);
    }

    [Theory]
    [InlineData("volumes: ['/opt/shop/data:/data']", "  job: {image: x, volumes: ['./data:/data']}")]
    [InlineData("volumes: ['./data:/data']", "---\nservices: {web: {volumes: ['/opt/shop/data:/data']}}")]
    public void Keep_an_absolute_bind_whose_path_is_relative_elsewhere(string keys, string rest) => Assert.Equal(
        new Mount { Type = MountType.Bind, Source = "/opt/shop/data", Target = "/data" },
        Assert.Single(Translated.OfWeb(keys, rest: rest).Container.Mounts));

    [Theory]
    [InlineData("include: [/opt/lib/web.yaml]", "/opt/lib/web.yaml")]
    [InlineData("include: [/opt/lib/outer.yaml]", "/opt/lib/web.yaml")]
    [InlineData("services: {web: {extends: {file: /opt/lib/web.yaml, service: web}}}", "/opt/lib/web.yaml")]
    [InlineData("services: {web: {extends: {file: ../lib/web.yaml, service: web}}}", "../lib/web.yaml")]
    [InlineData("include: [../lib/web.yaml]", "../lib/web.yaml")]
    [InlineData("include: [CHECKOUT/lib/web.yaml]", "lib/web.yaml")]
    public void Name_the_volume_of_another_file_alike_in_every_checkout(string yaml, string file)
    {
        string VolumeIn(string checkout) => Translated.Of(
            yaml.Replace("CHECKOUT", checkout, StringComparison.Ordinal),
            new ProjectFiles(checkout).With("/opt/lib/outer.yaml", "include: [web.yaml]")
                .With(file, "services: {web: {image: x, volumes: ['./data:/data']}}")).Container.Mounts[0].Source;

        Assert.Equal(VolumeIn("/srv/shop"), VolumeIn("/opt/checkouts/shop"));
    }

    [Theory]
    [InlineData(400_000, "", "in total")]
    [InlineData(400_000, ", name: same", "has the same name")]
    [InlineData(600_000, "", "expected less than 500 KiB")]
    public void Stop_encoding_a_variable_at_the_limits(int size, string more, string error)
    {
        string[] names = [.. Enumerable.Range(0, 500).Select(static i => $"s{i}")];
        ProjectFiles files = new ProjectFiles().With(".env", "BIG=" + new string('x', size));
        string secrets = string.Join(", ", names.Select(name => $"{name}: {{environment: BIG{more}}}"));
        long before = GC.GetAllocatedBytesForCurrentThread();

        var result = Translated.OfWeb($"secrets: [{string.Join(", ", names)}]", files, $"secrets: {{{secrets}}}");

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000_000);
        Assert.Contains(result.Errors, message => message.Contains(error, StringComparison.Ordinal));
    }

    [Fact]
    public void Give_a_tmpfs_its_options()
    {
        Assert.Equal(
            new() { SizeBytes = 1 << 20, Mode = 0b111_000_000, Options = "exec" },
            Translated.OfWeb("tmpfs: /run:size=1m,mode=700,exec,nosuid").Container.Mounts[0].TmpfsOptions);
        Assert.Equal(0b1_111_111_111U, Translated.OfWeb("tmpfs: /run:uid=1000").Container.Mounts[0].TmpfsOptions.Mode);
        Assert.Contains("mode=1777", Assert.Single(Translated.OfWeb("tmpfs: /run:uid=1000,mode=700").Errors));
    }

    [Fact]
    public void Take_secrets_and_configs_from_files_variables_and_the_text()
    {
        var result = Translated.OfWeb(
            "secrets: [token, {source: key, target: tls.key, uid: '101', mode: 0400}, shared]\nconfigs: [motd]",
            new ProjectFiles().With("key.pem", "KEY").With(".env", "TOKEN=abc"),
            "secrets: {key: {file: key.pem}, token: {environment: TOKEN}, shared: {external: true}}\nconfigs: {motd: {content: hello}}");

        Assert.Equal(
            [("shop_key", "KEY"), ("shop_token", "abc")],
            result.Stack.Secrets.Select(static s => (s.Annotations.Name, s.Data.ToStringUtf8())));
        Assert.Equal(
            ["shared shared 0:0 444", "shop_key tls.key 101:0 400", "shop_token token 0:0 444"],
            result.Container.Secrets.Select(static s => $"{s.SecretName} {Describe(s.File)}"));
        Assert.Equal(["motd 0:0 444 hello"], Configs(result));
    }

    [Theory]
    [InlineData("environment: TOKEN", "the variable TOKEN is not set")]
    [InlineData("file: none.txt", "cannot read ./none.txt")]
    public void Refuse_a_secret_without_data(string keys, string reason) =>
        Assert.Contains(reason, Assert.Single(Translated.OfWeb("secrets: [s]", rest: $"secrets: {{s: {{{keys}}}}}").Errors));

    [Fact]
    public void Leave_out_a_secret_that_only_a_build_uses() => Assert.Empty(
        Translated.OfWeb("build: {secrets: [npm]}", new ProjectFiles().With("npmrc", "T"), "secrets: {npm: {file: npmrc}}").Stack.Secrets);

    [Fact]
    public void Ship_a_relative_file_once_for_all_services_with_its_mode()
    {
        var result = Translated.OfWeb(
            "volumes: ['./run.sh:/run.sh']",
            new ProjectFiles().With("run.sh", "#!/bin/sh", "755"),
            "  job: {image: x, volumes: ['./run.sh:/bin/run:ro']}");

        Assert.Equal(["/run.sh 0:0 755 #!/bin/sh"], Configs(result));
        Assert.Empty(result.Container.Mounts);
        Assert.Equal(
            Assert.Single(result.Stack.Configs).Annotations.Name, result.Service("job").Spec.Task.Container.Configs[0].ConfigName);
        Assert.Contains(
            "services.web.volumes: ./run.sh is shipped as a config, so the service cannot write", Assert.Single(result.Warnings));
    }

    [Fact]
    public void Give_a_private_file_to_the_services_user()
    {
        var result = Translated.OfWeb("user: '70:71'\nvolumes: ['./key:/key:ro']", new ProjectFiles().With("key", "K", "600"));

        Assert.Equal(["/key 70:71 600 K"], Configs(result));
        Assert.Contains("declare it as a secret", Assert.Single(result.Warnings));
    }

    [Fact]
    public void Ship_a_read_only_directory_in_place_of_the_images()
    {
        ProjectFiles files = new ProjectFiles().With("site/b.html", "B").With("site/a/empty", "").With("site/cache/old", "hidden");

        var result = Translated.OfWeb("volumes: ['./site/:/www/:ro', {type: tmpfs, target: /www/cache}]", files);

        Assert.Equal(["/www/a/empty 0:0 644 ", "/www/b.html 0:0 644 B"], Configs(result));
        Assert.Equal((MountType.Tmpfs, true), (result.Container.Mounts[0].Type, result.Container.Mounts[0].Readonly));
        Assert.Empty(result.Problems);
    }

    [Fact]
    public void Turn_a_missing_or_empty_directory_into_the_same_volume_on_every_machine()
    {
        ProjectFiles[] checkouts =
            [new(), new ProjectFiles("/srv/ci").With("db/data", FileKind.Directory), new ProjectFiles().With("db/data/.gitkeep", "")];

        Assert.All(checkouts, static files =>
        {
            var result = Translated.OfWeb("volumes: ['./db/data:/data']", files);
            Mount mount = Assert.Single(result.Container.Mounts);

            // Users' data is stored under this name, so it must never change.
            Assert.Equal((MountType.Volume, "shop_db-data-be276c53"), (mount.Type, mount.Source));
            Assert.Contains($"the named volume {mount.Source}, which keeps its data if it exists", Assert.Single(result.Warnings));
        });
    }

    [Fact]
    public void Give_similar_and_long_paths_different_valid_names()
    {
        string deep = new('d', 80);
        string[] names = ["a/b", "a-b", "a_b", $"{deep}/1", $"{deep}/2", "数据"];
        ProjectFiles files = names.Aggregate(new ProjectFiles(), static (all, name) => all.With(name, "x"));

        var result = Translated.OfWeb($"volumes: [{string.Join(", ", names.Select(static (name, i) => $"'./{name}:/{i}:ro'"))}]", files);

        Assert.Equal(names.Length, result.Stack.Configs.DistinctBy(static config => config.Annotations.Name).Count());
    }

    [Fact]
    public void Warn_of_nested_directories_that_become_separate_volumes() => Assert.Contains(
        Translated.OfWeb("volumes: ['./data:/a', './data/uploads:/b']").Warnings,
        static warning => warning.Contains("./data/uploads and ./data become separate volumes", StringComparison.Ordinal));

    [Fact]
    public void Refuse_a_path_with_backslashes() => Assert.Contains(
        "with / instead of",
        Assert.Single(Translated.OfWeb(@"volumes: ['.\conf:/conf:ro']", new ProjectFiles().With("conf/a", "x")).Errors),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("./src:/app", "is a writable directory with files")]
    [InlineData("./many:/app:ro", "at most 100 files")]
    [InlineData("./big:/app:ro", "too large")]
    [InlineData("./big/file:/app:ro", "too large for a config")]
    [InlineData("./acme.json:/acme.json", "is an empty, writable file")]
    [InlineData("./app.sock:/app.sock", "is a socket")]
    [InlineData("./nginx.conf:/etc/nginx.conf", "does not exist")]
    public void Refuse_any_other_relative_bind_and_name_both_ways(string volume, string reason)
    {
        ProjectFiles files = Enumerable.Range(0, 101).Aggregate(new ProjectFiles(), static (all, i) => all.With($"many/{i}", "x"))
            .With("src/main.py", "x").With("big/file", new string('x', (1 << 20) + 1)).With("acme.json", "")
            .With("app.sock", FileKind.Other);

        string error = Assert.Single(Translated.OfWeb($"volumes: ['{volume}']", files).Errors);

        Assert.StartsWith("compose.yaml:4: ", error);
        Assert.All([reason, "config", "named volume"], part => Assert.Contains(part, error));
    }

    [Fact]
    public void Are_limited_to_what_one_request_can_carry()
    {
        ProjectFiles files = Enumerable.Range(0, 5).Aggregate(
            new ProjectFiles(), static (all, i) => all.With($"{i}", new('x', 900_000), "644"));

        var result = Translated.OfWeb("volumes: ['./0:/0:ro', './1:/1:ro', './2:/2:ro', './3:/3:ro', './4:/4:ro']", files);

        Assert.Contains("exceed 3 MiB in total", Assert.Single(result.Errors));
    }

    [Theory]
    [InlineData("volumes: ['./data:/data']", "")]
    [InlineData("volumes: ['./compose.yaml:/c:ro']", "")]
    [InlineData("secrets: [s]", "secrets: {s: {file: /etc/passwd}}")]
    [InlineData("security_opt: ['seccomp=/etc/passwd']", "")]
    public void Cannot_be_files_in_a_pasted_file(string keys, string rest)
    {
        TranslateComposeResponse response = PastedFile.Translate(
            new() { Name = "a", Text = $"services: {{web: {{image: x, {keys}}}}}\n{rest}" });

        Assert.Null(response.Stack);
        Assert.Contains("a pasted file cannot refer to other files", Assert.Single(response.Problems).Message);
    }

    [Fact]
    public void Take_only_the_requests_variables_and_profiles_in_a_pasted_file()
    {
        TranslateComposeResponse response = PastedFile.Translate(new()
        {
            Text = "name: blog\nservices: {web: {image: 'x:$TAG', environment: ['A=${PATH:-unset}'], profiles: [on], secrets: [s]}}\n"
                + "secrets: {s: {environment: TAG}}",
            Variables = "TAG=2",
            Profiles = { "on" },
        });

        ContainerSpec container = Assert.Single(response.Stack.Services).Spec.Task.Container;
        Assert.Equal(("blog", "x:2", "A=unset"), (response.Stack.Name, container.Image, container.Env[0]));
        Assert.Equal("2", response.Stack.Secrets[0].Data.ToStringUtf8());
    }

    private static string Describe(FileTarget file) => $"{file.Name} {file.Uid}:{file.Gid} {Convert.ToString(file.Mode, 8)}";

    // The files as a node writes them.
    private static IEnumerable<string> Configs(Translated result) =>
        from reference in result.Container.Configs
        let config = result.Stack.Configs.Single(config => config.Annotations.Name == reference.ConfigId)
        let data = config.Data.ToStringUtf8()
        select $"{Describe(reference.File)} {(config.Templating is null ? data : Template.Expand(data, new(new(), null)))}";
}
