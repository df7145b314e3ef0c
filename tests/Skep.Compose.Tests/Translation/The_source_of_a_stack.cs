using System.Text;
using Skep.Compose.Files;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Translation;
using Skep.V1;

namespace Skep.Compose.Tests.Translation;

public sealed class The_source_of_a_stack
{
    private const string Compose = """
        services:
          web:
            image: nginx:${TAG}
            env_file: [../common.env]
            environment: [PASSED, "TRICKY=${TRICKY}", UNRELATED=PERSONAL_KEY]
            secrets: [from-file, from-variable]
            volumes: [./site:/site:ro, ./data:/data]
          debug:
            image: busybox
            profiles: [tools]
        secrets:
          from-file: { file: ./password }
          from-variable: { environment: TOKEN }
        """;

    private readonly Dictionary<string, string> _files = new()
    {
        ["/home/shop/compose.yaml"] = Compose,
        ["/home/shop/compose.override.yaml"] = "services: { web: { command: serve } }",
        ["/home/shop/.env"] = "TAG=${BASE}.1\nCOMPOSE_PROFILES=tools\nUNUSED=private",
        ["/home/shop/password"] = "honey\r\n",
        ["/home/shop/site/index.html"] = "hello",
        ["/home/shop/notes.txt"] = "private",
        ["/home/common.env"] = "REGION=north",
    };

    private readonly Dictionary<string, string> _environment = new()
    {
        ["BASE"] = "1",
        ["PASSED"] = "yes",
        ["TOKEN"] = "token",
        ["TRICKY"] = "",
        ["PERSONAL_KEY"] = "private",
    };

    [Fact]
    public void Has_the_files_and_variables_that_were_used_and_no_others()
    {
        StackSource source = Translate().Source;

        Assert.Equal(
            ["common.env", "shop/compose.override.yaml", "shop/compose.yaml", "shop/password", "shop/site/index.html"],
            source.Files.Select(static file => file.Path));
        Assert.Equal(["shop/compose.yaml", "shop/compose.override.yaml"], source.ComposeFiles);
        Assert.Equal("PASSED=yes\nTAG=1.1\nTOKEN=token\nTRICKY=\n", source.Variables);
        Assert.Equal(["tools"], source.Profiles);
    }

    [Theory]
    [InlineData("plain")]
    [InlineData(" spaces # and a comment ")]
    [InlineData("$HOME ${TAG} $$ \\$")]
    [InlineData("\"double\" 'single' back\\slash \\n \\0101 \\")]
    [InlineData("two\r\nlines\tü")]
    public void Gives_the_same_stack_and_source_in_the_editor(string value)
    {
        _environment["TRICKY"] = value;
        (StackSpec stack, StackSource source) = Translate();

        TranslateComposeResponse again = Edit(source, Compose);

        Assert.DoesNotContain(again.Problems, static problem => problem.IsError);
        stack.Locations.Clear();
        again.Stack.Locations.Clear();
        Assert.Equal((stack, source), (again.Stack, again.Source));
    }

    [Theory]
    [InlineData("./uploads:/uploads")]
    [InlineData(".:/app:ro")]
    public void Never_turns_a_path_that_it_lacks_into_an_empty_volume_or_a_part_of_its_files(string mount)
    {
        TranslateComposeResponse response = Edit(Translate().Source, Compose.Replace("./data:/data", mount, StringComparison.Ordinal));

        Assert.Contains("not among the files", Assert.Single(response.Problems, static p => p.IsError).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Names_the_volumes_of_its_directories_when_it_is_edited()
    {
        TranslateComposeResponse response =
            Edit(Translate().Source, Compose.Replace("    env_file", "    scale: 3\n    env_file", StringComparison.Ordinal));

        Assert.StartsWith("shop_data-", Assert.Single(response.Stack.DirectoryVolumes), StringComparison.Ordinal);
        Assert.DoesNotContain(response.Problems, static problem => problem.Message.Contains("has no files", StringComparison.Ordinal));
    }

    [Fact]
    public void Is_not_edited_without_an_optional_file_at_an_absolute_path()
    {
        _files["/home/shop/compose.yaml"] =
            Compose.Replace("../common.env", "{ path: /home/common.env, required: false }", StringComparison.Ordinal);

        TranslateComposeResponse response = Edit(Translate().Source, _files["/home/shop/compose.yaml"]);

        Assert.StartsWith("the stack has read /home/common.env", Assert.Single(response.Problems).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Has_one_place_for_pasted_variables_that_a_service_also_reads_as_a_file()
    {
        var request = new TranslateComposeRequest { Text = "services: { web: { image: nginx, env_file: .env } }", Variables = "KEY=old" };

        StackSpec edited =
            PastedFile.Translate(new(request) { Variables = "KEY=new", Edited = PastedFile.Translate(request).Source }).Stack;

        Assert.Equal(["KEY=new"], edited.Services[0].Spec.Task.Container.Env);
    }

    private static TranslateComposeResponse Edit(StackSource source, string text) => PastedFile.Translate(
        new() { Name = "shop", Text = text, Variables = source.Variables, Profiles = { source.Profiles }, Edited = source });

    private (StackSpec Stack, StackSource Source) Translate()
    {
        var files = new MemoryFiles(_files.ToDictionary(static file => file.Key, static file => Encoding.UTF8.GetBytes(file.Value)));
        var problems = new Problems();
        ComposeProject project = ComposeReader.Read(new(files, "/home/shop") { Environment = _environment }, problems)!;
        StackSpec? stack = StackTranslator.Translate(project, files, problems);
        Assert.DoesNotContain(problems.All, static problem => problem.IsError);
        return (stack!, ProjectSource.Of(project, files));
    }
}
