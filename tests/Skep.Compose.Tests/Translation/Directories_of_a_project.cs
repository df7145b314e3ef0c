using Docker.Swarmkit.V1;
using Skep.Compose.Files;
using Skep.Compose.Translation;
using Skep.V1;
using Kind = Skep.V1.ProjectDirectory.Types.Kind;

namespace Skep.Compose.Tests.Translation;

/// <summary>The project is in /opt/shop, and ./data has a file.</summary>
public sealed class Directories_of_a_project
{
    private const string Writer = "services:\n  web: {image: nginx, volumes: [./data:/data]}\n";

    private readonly FindDirectoriesResponse _cluster = new() { NodeId = "n1", NodeName = "node-1" };
    private readonly Dictionary<string, DirectoryChoice> _choices = [];
    private readonly Dictionary<string, string> _links = [];
    private ProjectFiles _files = new ProjectFiles().With("data/a", "a");

    private static string Volume => Translated.Of(Writer).Container.Mounts[0].Source;

    [Fact]
    public void Are_bound_on_the_node_that_has_them_and_keep_their_tasks_there()
    {
        Translated result = Translate();

        Assert.Equal(new Mount { Type = Mount.Types.Type.Bind, Source = "/opt/shop/data", Target = "/data" }, result.Container.Mounts[0]);
        Assert.Equal(["node.id==n1"], result.Web.Task.Placement.Constraints);
        Assert.Equal("n1", result.Web.Annotations.Labels["skep.bind-node"]);
        Assert.DoesNotContain("skep.bind-create", result.Web.Annotations.Labels.Keys);
        Assert.Equal([Bound("/opt/shop/data", "n1")], result.Stack.Directories);
        Assert.Empty(result.Warnings);
    }

    [Fact]
    public void Keep_the_services_that_are_connected_by_volumes_on_their_node()
    {
        Translated result = Translate("""
            services:
              web: {image: a, volumes: [./data:/data, socket:/run]}
              db: {image: a, volumes: [socket:/run, dumps:/dumps]}
              backup: {image: a, volumes: [dumps:/dumps]}
              cache: {image: a, volumes: [cache:/cache]}
            volumes: {socket: , dumps: , cache: }
            """);

        Assert.Equal(
            ["shop_backup", "shop_db", "shop_web"],
            result.Stack.Services.Where(static s => s.Spec.Task.Placement.Constraints.Count > 0)
                .Select(static s => s.Spec.Annotations.Name));
    }

    [Fact]
    public void Are_copied_from_another_machine()
    {
        _cluster.NodeId = "";

        Translated result = Translate("services:\n  web: {image: nginx, volumes: [./data:/data], scale: 3}\n");

        Assert.Equal((Kind.Copy, "/opt/shop/data"), (result.Stack.Directories[0].Kind, result.Stack.Directories[0].Path));
        Assert.Equal(Volume, result.Container.Mounts[0].Source);
        Assert.Equal([Volume], result.Stack.DirectoryVolumes);
    }

    [Fact]
    public void Become_a_volume_if_they_are_empty()
    {
        _files = new ProjectFiles().With("data/.gitkeep", "");

        Translated result = Translate();

        Assert.Equal(Volume, result.Container.Mounts[0].Source);
        Assert.Empty(result.Stack.Directories);
        Assert.Contains($"becomes the named volume {Volume}", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("")]
    public void Never_replace_a_volume_that_exists(string node)
    {
        _cluster.NodeId = node;
        _cluster.Volumes.Add(Volume);

        Translated result = Translate();

        Assert.Equal(Translated.Of(Writer).Web, result.Web);
        Assert.Equal(Kind.Volume, Assert.Single(result.Stack.Directories).Kind);
        Assert.Contains("the files in ./data on this machine are not used", Assert.Single(result.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("", true)]
    [InlineData("n2", false)]
    [InlineData("n2", true)]
    public void Stay_bound_wherever_a_later_deployment_is_typed(string node, bool hasFiles)
    {
        Translated first = Translate();
        _cluster.Bound.Add(first.Stack.Directories);
        _cluster.NodeId = node;
        _files = hasFiles ? new ProjectFiles("/home/ci/shop").With("data/b", "b") : new("/home/ci/shop");

        Translated later = Translate();

        Assert.Equal(first.Web, later.Web);
        Assert.Equal(first.Stack.Directories, later.Stack.Directories);
        Assert.Equal(hasFiles ? 1 : 0, later.Warnings.Count);
    }

    [Theory]
    [InlineData(DirectoryChoice.Keep, "/srv/old/data")]
    [InlineData(DirectoryChoice.Bind, "/opt/shop/data")]
    public void Need_a_choice_if_the_project_has_moved_while_its_stack_was_removed(DirectoryChoice choice, string expected)
    {
        _cluster.Bound.Add(Bound("/srv/old/data", "n1"));
        _cluster.Unused.Add(Volume);
        Assert.Contains("add --directory ./data=keep", Assert.Single(Translate().Errors), StringComparison.Ordinal);

        _choices["/opt/shop/data"] = choice;

        Assert.Equal(expected, Translate().Container.Mounts[0].Source);
    }

    [Theory]
    [InlineData(DirectoryChoice.Copy, Kind.Copy)]
    [InlineData(DirectoryChoice.Volume, Kind.Volume)]
    public void Follow_the_flag(DirectoryChoice choice, Kind kind)
    {
        _choices["/opt/shop/data"] = choice;

        Translated result = Translate();

        Assert.Equal((kind, true), (result.Stack.Directories[0].Kind, result.Stack.Directories[0].IsChosen));
        Assert.Equal(Volume, result.Container.Mounts[0].Source);
        Assert.Empty(result.Web.Task.Placement.Constraints);
    }

    [Fact]
    public void Are_copied_only_once_although_a_script_always_has_the_flag()
    {
        _choices["/opt/shop/data"] = DirectoryChoice.Copy;
        _cluster.Volumes.Add(Volume);

        Assert.Equal(Kind.Volume, Assert.Single(Translate().Stack.Directories).Kind);
    }

    [Fact]
    public void Never_become_a_volume_whose_copy_has_broken_off()
    {
        _cluster.MergeFrom(new FindDirectoriesResponse { Volumes = { Volume }, Unused = { Volume }, Incomplete = { Volume } });
        _choices["/opt/shop/data"] = DirectoryChoice.Volume;

        Assert.Contains($"run swarmctl volume rm {Volume}, and deploy again", Assert.Single(Translate().Errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Need_a_choice_if_a_failed_deployment_has_left_a_copy()
    {
        const string Replicas = "services:\n  web: {image: nginx, volumes: [./data:/data], scale: 3}\n";
        _cluster.MergeFrom(new FindDirectoriesResponse { Volumes = { Volume }, Unused = { Volume } });
        Assert.Contains("no service has used that", Assert.Single(Translate(Replicas).Errors), StringComparison.Ordinal);

        _choices["/opt/shop/data"] = DirectoryChoice.Volume;

        Assert.Equal([Volume], Translate(Replicas).Stack.DirectoryVolumes);
    }

    [Theory]
    [InlineData("/opt/shop/date", DirectoryChoice.Copy, "n1", "no service binds ./date")]
    [InlineData("/opt/shop/data", DirectoryChoice.Bind, "", "this machine is not a node")]
    [InlineData("/opt/shop/data", DirectoryChoice.Keep, "n1", "nothing to keep")]
    public void Refuse_a_flag_that_cannot_be_followed(string path, DirectoryChoice choice, string node, string error)
    {
        (_choices[path], _cluster.NodeId) = (choice, node);

        Assert.Contains(error, Assert.Single(Translate().Errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Are_the_same_for_readers_and_for_the_paths_inside_them()
    {
        Translated result = Translate(Writer + "  proxy: {image: nginx, volumes: [./data:/a:ro, ./data/a:/b:ro, ./data/new:/c]}\n");

        ServiceSpec proxy = result.Service("proxy").Spec;
        Assert.Equal(
            [("/opt/shop/data", true), ("/opt/shop/data/a", true), ("/opt/shop/data/new", false)],
            proxy.Task.Container.Mounts.Select(static mount => (mount.Source, mount.Readonly)));
        Assert.Equal("/opt/shop/data/new", proxy.Annotations.Labels["skep.bind-create"]);
        Assert.Empty(result.Stack.Configs);
    }

    [Fact]
    public void Are_shipped_as_configs_if_they_are_small_and_only_read() =>
        Assert.Single(Translate("services:\n  web: {image: nginx, volumes: [./data:/data:ro]}\n").Stack.Configs);

    [Fact]
    public void Include_files_that_cannot_be_configs_only_on_a_node()
    {
        const string Yaml = "services:\n  web: {image: nginx, volumes: [./acme.json:/acme.json, ./app.sock:/app.sock]}\n";
        _files.With("acme.json", "").With("app.sock", FileKind.Other);
        Assert.Equal(["/opt/shop/acme.json", "/opt/shop/app.sock"], Translate(Yaml).Container.Mounts.Select(static mount => mount.Source));

        _cluster.NodeId = "";

        Assert.All(Translate(Yaml).Errors, static error => Assert.EndsWith("which then binds the path", error, StringComparison.Ordinal));
    }

    [Fact]
    public void Follow_a_link_out_of_the_project_only_on_request()
    {
        _links["/opt/shop/data"] = "/root/.ssh";
        Assert.Contains("leads through a link to /root/.ssh", Assert.Single(Translate().Errors), StringComparison.Ordinal);

        _choices["/opt/shop/data"] = DirectoryChoice.Bind;

        Assert.Equal("/root/.ssh", Translate().Container.Mounts[0].Source);
    }

    private static ProjectDirectory Bound(string path, string node) =>
        new() { Volume = Volume, Name = "./data", Kind = Kind.Bind, Path = path, NodeId = node };

    private Translated Translate(string yaml = Writer) =>
        Translated.Of(yaml, _files, new(_cluster, _choices, path => _links.GetValueOrDefault(path, path)));
}
