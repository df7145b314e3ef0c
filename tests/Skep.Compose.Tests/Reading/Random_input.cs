using System.Text;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Syntax;
using static Skep.Compose.Tests.Reading.Sample;

namespace Skep.Compose.Tests.Reading;

/// <summary>Seeded fuzz tests. A failure shows its input.</summary>
public sealed class Random_input
{
    private static readonly int Rounds = Seeds.For(1_000, 3_000, 30_000);

    private const string Valid = """
        name: shop
        include: [{path: other.yml, env_file: .env}]
        x-base: &base
          image: "nginx:${TAG:-1}"
          restart: always
        services:
          web:
            <<: *base
            extends: {file: other.yml, service: db}
            build: {context: ., args: [A], ssh: {default: }, secrets: [key]}
            command: sh -c 'echo $$A'
            ports: !override ["127.0.0.1:80-81:80-81/udp", {target: 1, published: 2}]
            volumes:
              - ./a:/a:ro
              - {type: volume, source: data, target: /b}
            environment:
              A: |
                text
            env_file: [{path: .env, required: false}]
            label_file: .env
            depends_on: {db: {condition: service_healthy}}
            links: [db]
            volumes_from: [db]
            tmpfs: /t
            profiles: []
            networks: {back: {aliases: [a]}}
            secrets: [{source: key, mode: 0400}]
            extra_hosts: {a: 1.1.1.1}
            ulimits: {nofile: {soft: 1, hard: 2}, nproc: 1}
            healthcheck: {test: [CMD, a], interval: 1d1s}
            deploy: {replicas: 2, resources: {limits: {memory: 1.5g}}}
        networks: {back: {external: {name: a}}}
        volumes: {data: {driver: local, driver_opts: {o: bind, device: a}}}
        secrets: {key: {file: key}}
        """;

    private static readonly string[] Syntax =
        ["$", "$$", "${", "}", "{", "A", "B", "1", ":", "-", "+", "?", "=", " ", "\n", "\"", "'", "\\", "\\0", "#", "export ", "é", "\t"];

    private static readonly string[] Yaml =
    [
        .. Syntax, "[", "]", ",", ": ", "- ", "? ", "&a ", "*a", "*base", "<<: ", "!", "!!", "!<", "%", "|", ">9", "\n---\n", "\n...\n",
        "\"\\U", "\"\\ud800\"", "%YAML 9999999999.1\n", "\0", "\u0085", "\u2028", "🐝",
    ];

    private static readonly string[] Values =
    [
        "null", "''", "[]", "{}", "[[]]", "[{}]", "[null]", "['']", "{a: }", "{a: {}}", "{a: [b]}", "a", "web", "-1", "1e99", "0x",
        "99999999999999999999999999999", "true", "!reset null", "!override {}", "!override []", "!override null", "!override a",
    ];

    [Fact]
    public void To_interpolation_is_restored_after_its_dollar_signs_were_doubled() => Fuzz(random => Text(random, Syntax), text =>
    {
        var problems = new Problems();
        var at = new Location("compose.yaml", 1);
        var interpolation = new Interpolation(static name => name == "A" ? "$B" : null, new(), problems);

        Assert.Equal(text, interpolation.Apply(text.Replace("$", "$$", StringComparison.Ordinal), at));
        Assert.Empty(problems.All);
        Assert.InRange(interpolation.Apply(text, at).Length, 0, text.Length);
    });

    [Fact]
    public void To_dot_env_gives_variables_or_an_error_with_a_line() => Fuzz(random => "A=" + Text(random, Syntax), text =>
    {
        ComposeProject? project = OfService().With(".env", text).Read(out Problems problems);

        Assert.True(project?.Variables.ContainsKey("A") ?? true);
        Assert.All(problems.All, problem => Assert.InRange((int)problem.Line, 1, text.Split('\n').Length));
    });

    [Fact]
    public void In_quotes_in_dot_env_is_restored() => Fuzz(random => Text(random, Syntax), text =>
    {
        string escaped = string.Concat(text.Select(static c => c is '\\' or '"' or '$' ? $"\\{c}" : $"{c}"));

        Assert.Equal(text, OfService().With(".env", $"A=\"{escaped}\"").Project.Variables["A"]);
    });

    [Fact]
    public void In_the_text_of_a_file_gives_a_model_or_an_error() => Fuzz(
        random =>
        {
            var text = new StringBuilder(Valid);
            for (int edits = random.Next(1, 4); edits > 0; edits--)
            {
                int at = random.Next(text.Length);
                text.Remove(at, Math.Min(random.Next(4), text.Length - at)).Insert(at, Yaml[random.Next(Yaml.Length)]);
            }
            return text.ToString();
        },
        ReadAndWrite);

    [Fact]
    public void As_the_value_of_any_key_gives_a_model_or_an_error()
    {
        Assert.Empty(Files(Valid).Errors);
        ComposeNode document = YamlReader.Read(Valid, "", new())[0];
        Fuzz(
            random =>
            {
                string Write(ComposeNode node) => random.Next(80) == 0 ? Values[random.Next(Values.Length)] : node switch
                {
                    MapNode map => $"{{{string.Join(", ", map.Entries.Select(entry => $"{entry.Key}: {Write(entry.Value)}"))} }}",
                    ListNode list => $"[{string.Join(", ", list.Items.Select(Write))} ]",
                    TaggedNode tagged => Write(tagged.Value!),
                    _ => node.IsNull() ? "null" : $"\"{node.Text()!.Trim()}\"",
                };
                return random.Next(2) == 0 ? Write(document) : $"{Write(document)}\n---\n{Write(document)}";
            },
            ReadAndWrite);
    }

    private static Sample Files(string text) => new Sample(text).With("other.yml", "services: {db: {image: a}}").With(".env", "A=1");

    private static void ReadAndWrite(string text)
    {
        if (Files(text).Read(out _) is { } project)
        {
            Assert.NotNull(System.Text.Json.Nodes.JsonNode.Parse(ComposeWriter.Json(project))!["services"]);
            Assert.Single(YamlReader.Read(ComposeWriter.Yaml(project), "", new()));
        }
    }

    private static string Text(Random random, string[] parts) => string.Concat(random.GetItems(parts, random.Next(16)));

    private static void Fuzz(Func<Random, string> generate, Action<string> check)
    {
        var random = new Random(Seeds.First + 32);
        for (int round = 0; round < Rounds; round++)
        {
            string input = generate(random);
            if (Record.Exception(() => check(input)) is { } failure)
            {
                Assert.Fail($"{failure}\nfor the input:\n{input}");
            }
        }
    }
}
