using Skep.Compose.Catalog;
using Skep.Compose.Tests.Translation;
using Skep.V1;

namespace Skep.Compose.Tests.Catalog;

public sealed class A_template_for_Dokploy
{
    private const string Compose = """
        services:
          web:
            image: notes
            ports: [3000, "2222:22"]
            env_file: .env
            networks: [dokploy-network]
            volumes: ["../files/app.conf:/etc/app.conf"]
          db:
            image: postgres:16
            environment:
              POSTGRES_PASSWORD: ${DB_PASSWORD}
            volumes: ["../files/data:/var/lib/postgresql/data"]
        networks:
          dokploy-network: { external: true }
        """;

    private const string Settings = """
        [variables]
        main_domain = "${domain}"
        db_password = "${password:24}"

        [[config.domains]]
        serviceName = "web"
        port = 3_000
        host = "${main_domain}"

        [config.env]
        DB_PASSWORD = "${db_password}"
        URL = "https://${main_domain}/"

        [[config.mounts]]
        filePath = "app.conf"
        content = "password=${db_password} home=$HOME"

        [[config.domains]]
        serviceName = "web"
        port = 4000
        host = "${main_domain}"
        path = "/api"
        """;

    [Fact]
    public void Gets_routes_for_its_domains_and_publishes_no_bare_port()
    {
        Translated result = Prepare(Settings, "main_domain=notes.test");

        Assert.Equal("notes.test:3000,notes.test/api:4000", result.Web.Annotations.Labels["skep.route"]);
        Assert.Equal(2222U, Assert.Single(result.Web.Endpoint.Ports).PublishedPort);
        Assert.Contains("URL=https://notes.test/", result.Container.Env);
        Assert.Equal("shop_default", Assert.Single(result.Web.Task.Networks).Target);
    }

    [Fact]
    public void Shares_one_generated_password_between_variables_and_files()
    {
        Translated result = Prepare(Settings);

        Assert.Equal(new GeneratedValue { Name = "db_password", Length = 24 }, Assert.Single(result.Stack.Values));
        Assert.Equal(["POSTGRES_PASSWORD=%secret.db_password%"], result.Service("db").Spec.Task.Container.Env);
        Assert.Contains("password=%secret.db_password% home=$HOME", result.Stack.Secrets.Select(static s => s.Data.ToStringUtf8()));
        Assert.Contains("/etc/app.conf", result.Container.Secrets.Select(static secret => secret.File.Name));
    }

    [Fact]
    public void Keeps_a_directory_in_a_volume() => Assert.Equal(
        Docker.Swarmkit.V1.Mount.Types.Type.Volume, Assert.Single(Prepare(Settings).Service("db").Spec.Task.Container.Mounts).Type);

    [Fact]
    public void Is_marked_as_untested()
    {
        string warnings = string.Join('\n', Prepare(Settings).Warnings);

        Assert.Contains("nobody has tested", warnings);
        Assert.Contains("service shop_web names no version of its image", warnings);
    }

    [Theory]
    [InlineData("[variables\na = 1", "template.toml")]
    [InlineData("[variables]\ntoken = \"${jwt:secret:payload}\"", "the input token is required: A JSON Web Token")]
    public void Says_why_it_cannot_be_installed(string settings, string message) =>
        Assert.Contains(message, Assert.Single(Prepare(settings).Errors));

    [Fact]
    public void Is_copied_without_its_logo_and_the_rest_of_the_repository() => Assert.Equal(
        ["all/notes/template.toml", "all/notes/docker-compose.yml"],
        SourceFiles.Select(["README.md", "all/notes/template.toml", "all/notes/logo.png", "all/notes/docker-compose.yml"]));

    private static Translated Prepare(string settings, params string[] inputs) => Packages.Prepare(
        [Packages.File("all/notes/template.toml", settings), Packages.File("all/notes/docker-compose.yml", Compose)], inputs);
}
