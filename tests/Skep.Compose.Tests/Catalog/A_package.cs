using Docker.Swarmkit.V1;
using Skep.Compose.Catalog;
using Skep.Compose.Model;
using Skep.Compose.Tests.Translation;
using Skep.V1;

namespace Skep.Compose.Tests.Catalog;

public sealed class A_package
{
    [Theory]
    [InlineData("postgres")]
    [InlineData("redis")]
    [InlineData("monitoring")]
    public void That_ships_with_Skep_needs_no_input_and_has_a_page_and_one_image(string name)
    {
        CatalogEntry entry = SourceFiles.Describe(SourceFiles.BuiltIn, []).Single(entry => entry.Name == name);
        Package package = Package.Open(entry, SourceFiles.Of(entry, SourceFiles.BuiltIn), new Problems())!;

        PreparedPackage prepared = package.Prepare("mine", new Dictionary<string, string>(), new Dictionary<string, string>(), "");

        Assert.DoesNotContain(prepared.Problems, static problem => problem.IsError || problem.Message.Contains("ignored"));
        Assert.Equal(name != "monitoring", prepared.Stack.Secrets.Any(static secret => secret.Annotations.Name == "mine_url"));
        string image = Assert.Single(package.Images).Image;
        Assert.Equal($"skep.internal/catalog/{name}:{entry.Version}", image);
        Assert.All(prepared.Stack.Services, service => Assert.Equal(image, service.Spec.Task.Container.Image));
        Assert.StartsWith($"# {name}\n", package.Readme);
    }

    [Theory]
    [InlineData("a\"\n    privileged: true")]
    [InlineData("${HOME} $(id) `id` $$")]
    [InlineData("*anchor # {a: [b]}")]
    public void Takes_an_input_as_a_value(string value)
    {
        Translated result = Prepare("TITLE: {}", "environment: { TITLE: \"${TITLE}\" }", $"TITLE={value}");

        Assert.Equal([$"TITLE={value}"], result.Container.Env);
    }

    [Theory]
    [InlineData("command: sh -c 'echo ${A}'", "A=x; reboot")]
    [InlineData("command: [sh, -c, 'echo ${B}']", "A=$(reboot)")]
    [InlineData("healthcheck: { test: 'curl ${A}' }", "A=x y")]
    public void Refuses_an_input_that_would_change_a_command(string keys, string input)
    {
        Translated result = Prepare("A: {}, B: { default: 'to-${A}' }", keys, input);

        Assert.Contains("the input A becomes a part of a command", Assert.Single(result.Errors));
    }

    [Theory]
    [InlineData("A: { type: host }", "A=a b", "expected a host name")]
    [InlineData("A: { type: host }", "A=-x.", "expected a host name")]
    [InlineData("A: {}", "A=%secret.KEY%", "stands for a generated value")]
    [InlineData("A: { type: number, min: 1, max: 7 }", "A=8", "a whole number from 1 to 7")]
    [InlineData("A: { type: url }", "A=file:///etc", "begins with http://")]
    [InlineData("A: { choices: [x, y] }", "A=z", "one of x, y")]
    [InlineData("A: {}", "A={{.Node.ID}}", "without {{")]
    [InlineData("A: { description: The title }", "A=", "the input A is required: The title")]
    [InlineData("A: { value: fixed }", "A=other", "has no input \"A\"")]
    [InlineData("DOMAIN: {}", "DOMIAN=x", "DOMAIN")]
    [InlineData("A: { generate: jwt }", "A=x", "generate: expected one of password")]
    public void Says_what_is_wrong_with_an_input(string declared, string input, string message) =>
        Assert.Contains(message, Assert.Single(Prepare(declared, "init: true", input).Errors));

    [Theory]
    [InlineData]
    [InlineData("KEY=chosen-by-me")]
    public void Has_only_a_reference_to_a_generated_value_in_its_specs(params string[] inputs)
    {
        Translated result = Prepare(
            "KEY: { generate: password }",
            "environment: { URL: 'db://me:${KEY}@db' }\n    configs: [conf]\nconfigs: { conf: { content: 'key=${KEY}' } }", inputs);

        Assert.Equal(["URL=db://me:%secret.KEY%@db"], result.Container.Env);
        Assert.Empty(result.Stack.Configs);
        Assert.Equal(["%secret.KEY%", "key=%secret.KEY%"], result.Stack.Secrets.Select(static s => s.Data.ToStringUtf8()).Order());
        Assert.Equal(inputs.Length > 0 ? "chosen-by-me" : "", Assert.Single(result.Stack.Values).Value);
        Assert.Empty(result.Stack.Package.Inputs);
    }

    [Fact]
    public void Cannot_put_a_generated_value_into_a_label() => Assert.Contains(
        "KEY would appear in the spec", Assert.Single(Prepare("KEY: { generate: hex }", "labels: { a: '${KEY}' }").Errors));

    [Fact]
    public void Sees_no_variable_of_the_process()
    {
        Translated result = Prepare("", "environment: [PATH, 'A=${PATH:-none}']");

        Assert.Equal(["A=none", "PATH"], result.Container.Env);
    }

    [Theory]
    [InlineData("env_file: /etc/os-release")]
    [InlineData("env_file: ../other/secret.env")]
    [InlineData("extends: { file: ../other/base.yaml, service: web }")]
    [InlineData("secrets: [a]\nsecrets: { a: { file: /etc/passwd } }")]
    [InlineData("configs: [a]\nconfigs: { a: { file: ../other/secret.env } }")]
    [InlineData("init: true\ninclude: [../other/base.yaml]")]
    [InlineData("build: ../other")]
    [InlineData("build: { context: ., ssh: [default] }")]
    [InlineData("build: https://example.test/a.git")]
    public void Reads_no_file_outside_its_directory(string keys)
    {
        Translated result = Packages.Prepare(
        [
            Packages.File("wiki/compose.yaml", FileWith("", keys)), Packages.File("wiki/Dockerfile", "FROM scratch"),
            Packages.File("other/secret.env", "A=1"), Packages.File("other/Dockerfile", "FROM scratch"),
            Packages.File("other/base.yaml", "services: { web: { image: a } }"),
        ]);

        Assert.Null(result.Result);
        Assert.NotEmpty(result.Errors);
    }

    [Fact]
    public void Cannot_build_an_image_of_another_name()
    {
        Translated result = Packages.Prepare([Packages.File("compose.yaml", FileWith("", "build: .")), Packages.File("Dockerfile", "")]);

        Assert.Contains("must be named skep.internal/catalog/wiki:TAG", Assert.Single(result.Errors));
    }

    [Theory]
    [InlineData("volumes: ['/var/run/docker.sock:/var/run/docker.sock']", "gets the engine's socket")]
    [InlineData("volumes: ['/etc:/host:ro']", "reads /etc of its node")]
    [InlineData("privileged: true", "privileged")]
    [InlineData("environment: { DB_PASSWORD: fixed }", "a password that is not generated")]
    [InlineData("secrets: [bank]\nsecrets: { bank: { external: true } }", "uses the secret bank, which is not the stack's own")]
    public void Names_what_it_takes_beyond_its_stack(string keys, string warning) =>
        Assert.Contains(Prepare("", keys).Warnings, text => text.Contains(warning, StringComparison.Ordinal));

    [Fact]
    public void Keeps_earlier_inputs_as_far_as_it_declares_them_and_takes_an_override_file()
    {
        StackSource.Types.File[] files =
            [Packages.File("compose.yaml", FileWith("A: {}, B: {}, C: { default: c }", "environment: [ALL=$A$B$C]"))];
        Package package = Package.Open(SourceFiles.Describe(files, [])[0], [.. files], new Problems())!;

        PreparedPackage prepared = package.Prepare(
            "shop", new Dictionary<string, string> { ["A"] = "new", ["C"] = "" },
            new Dictionary<string, string> { ["A"] = "1", ["B"] = "2", ["C"] = "3", ["GONE"] = "4" },
            "services: { web: { deploy: { replicas: 4 } } }");

        ServiceSpec web = prepared.Stack.Services[0].Spec;
        Assert.Equal(("ALL=new2c", 4UL), (web.Task.Container.Env[0], web.Replicated.Replicas));
    }

    private static string FileWith(string inputs, string keys) =>
        $"x-skep: {{ name: wiki, version: 1.0.0, inputs: {{ {inputs} }} }}\nservices:\n  web:\n    image: wiki:1\n    {keys}\n";

    private static Translated Prepare(string declared, string keys, params string[] inputs) =>
        Packages.Prepare([Packages.File("wiki/compose.yaml", FileWith(declared, keys))], inputs);
}
