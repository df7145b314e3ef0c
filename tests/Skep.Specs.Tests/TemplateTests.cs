using Docker.Swarmkit.V1;
using Skep.Specs.Templates;

namespace Skep.Specs.Tests;

public sealed class TemplateTests
{
    private static readonly SwarmTask Task = new()
    {
        Id = "t1",
        ServiceId = "s1",
        NodeId = "n1",
        Slot = 3,
        ServiceAnnotations = new Annotations { Name = "web", Labels = { ["tier"] = "front", ["a.b"] = "dotted" } },
    };

    private static readonly NodeDescription Node = new()
    {
        Hostname = "box",
        Platform = new Platform { Architecture = "x86_64", Os = "linux" },
    };

    private static string Expand(string text) => Template.Expand(text, new TemplateContext(Task, Node));

    [Theory]
    [InlineData("plain", "plain")]
    [InlineData("{{.Service.Name}}-{{.Task.Slot}}@{{.Node.Hostname}}", "web-3@box")]
    [InlineData("{{.Task.Name}} {{.Task.ID}} {{.Service.ID}} {{.Node.ID}}", "web.3.t1 t1 s1 n1")]
    [InlineData("{{ .Node.Platform.OS }}/{{ .Node.Platform.Architecture }}", "linux/x86_64")]
    [InlineData("{{.Service.Labels.tier}} {{index .Service.Labels \"a.b\"}} [{{index .Service.Labels \"none\"}}]", "front dotted []")]
    [InlineData("{{join \"-\" .Service.Name \"x\" .Task.Slot}}", "web-x-3")]
    [InlineData("{{.Service.Name | join \"+\" \"a\"}}", "a+web")]
    [InlineData("{{if eq .Service.Name \"web\"}}yes{{else}}no{{end}}", "yes")]
    [InlineData("{{if eq .Service.Name \"db\"}}db{{else if (and (ne .Task.Slot \"1\") true)}}other{{else}}first{{end}}!", "other!")]
    [InlineData("{{if not (index .Service.Labels \"x\")}}{{if true}}in{{end}}{{end}}", "in")]
    [InlineData("a  {{- /* said to nobody */ -}}  b", "ab")]
    [InlineData("a {{- \" }} \" -}} b", "a }} b")]
    [InlineData("{{`raw \\n`}}{{\"\\t\"}}", "raw \\n\t")]
    [InlineData(
        "{{printf \"%s-%03d|%-5s|%5s|%q|%x|%v|%d%%\" .Service.Name 7 \"a\" \"b\" \"c\\\"\" 255 true \"x\"}}",
        "web-007|a    |    b|\"c\\\"\"|ff|true|%!d(string=x)%")]
    [InlineData("{{printf \"%s\"}} {{printf \"a\" 1}}", "%!s(MISSING) a%!(EXTRA int=1)")]
    [InlineData(
        "{{with .Node.Platform}}{{.OS}} on {{$.Node.Hostname}}{{end}}{{with index .Service.Labels \"x\"}}x{{else}}none{{end}}",
        "linux on boxnone")]
    [InlineData("{{range $k, $v := .Service.Labels}}{{$k}}={{$v}};{{end}}", "a.b=dotted;tier=front;")]
    [InlineData(
        "{{range 3}}{{if eq . 1}}{{continue}}{{end}}<{{.}}>{{else}}none{{end}}{{range $i := 9}}{{if gt $i 1}}{{break}}{{end}}{{$i}}{{end}}",
        "<0><2>01")]
    [InlineData(
        "{{$x := .Service.Name}}{{if true}}{{$x = \"db\"}}{{end}}{{$x}}{{$y := 1}}{{if true}}{{$y := 2}}{{$y}}{{end}}{{$y}}", "db21")]
    [InlineData("{{slice .Service.Name 1}}{{slice .Service.Name 0 1}} {{len .Service.Name}} {{index .Service.Name 0}}", "ebw 3 119")]
    [InlineData(
        "{{lt 1 2}} {{ge \"b\" \"a\"}} {{le 2 2}} {{eq .Service.Name \"a\" \"web\"}} {{or \"\" .Service.Name}} {{and 1 0 (index 1 2)}}",
        "true true true true web 0")]
    [InlineData("{{print 1 2 \"a\" 3}} {{println \"a\" 1}}{{(index .Service.Labels \"tier\") | printf \"%s!\"}}", "1 2a3 a 1\nfront!")]
    [InlineData("{{html \"<a>&\"}} {{urlquery \"a b&c!~(é)\"}}", "&lt;a&gt;&amp; a+b%26c%21~%28%C3%A9%29")]
    [InlineData("a{{/* don't }} \" */}}b{{- /* it's */ -}} c", "abc")]
    [InlineData("a\u00A0{{- 1 -}}\v b", "a\u00A01\v b")]
    [InlineData("{{'}'}} {{printf \"%c\" '\"'}}", "125 \"")]
    [InlineData("{{printf \"%.3d|%06.3d|%+d|% d|%-4d|%04d\" 5 5 5 5 5 -5}}", "005|   005|+5| 5|5   |-005")]
    [InlineData("{{printf \"%3d|%05s\" \"a\" 7}}", "%!d(string=  a)|%!s(int=00007)")]
    [InlineData("{{printf \"%5s|%.1s|%q\" \"e\u0301\" \"e\u0301\" \"\u0001\u007F\"}}", "   e\u0301|e|\"\\x01\\x7f\"")]
    [InlineData(
        "{{.Node.Platform}} {{.Task}} {{.Service}} {{printf \"%s\" .Service.Labels}}",
        "{x86_64 linux} {t1 web.3.t1 3} {s1 web map[a.b:dotted tier:front]} map[a.b:dotted tier:front]")]
    [InlineData("{{range $i := 0}}{{else}}none: {{$i}}{{end}}", "none: 0")]
    public void A_template_expands(string text, string expected) => Assert.Equal(expected, Expand(text));

    [Theory]
    [InlineData("{{.Node.Secret}}", "there is no .Node.Secret")]
    [InlineData("{{shout .Service.Name}}", "function \"shout\" not defined")]
    [InlineData("{{if true}}x", "{{if}} without {{end}}")]
    [InlineData("{{end}}", "unexpected {{end}}")]
    [InlineData("{{.Service.Name", "{{ without }}")]
    [InlineData("{{if false}}{{shout}}{{end}}", "function \"shout\" not defined")]
    [InlineData("{{$x}}", "undefined variable \"$x\"")]
    [InlineData("{{with $x := 1}}{{end}}{{$x}}", "undefined variable \"$x\"")]
    [InlineData("{{if false}}{{$x := 1}}{{else}}{{$x}}{{end}}", "undefined variable \"$x\"")]
    [InlineData("{{if false}}{{$x := 1}}{{else}}{{$x = 2}}{{end}}", "undefined variable \"$x\"")]
    [InlineData("{{if true}}a{{end.}}b{{end}}", "unexpected {{end.}}")]
    [InlineData("{{/* open }}", "{{/* without */}}")]
    [InlineData("{{010}}", "number 010: expected a whole number without leading zeros")]
    [InlineData("{{1.5}}", "number 1.5: expected a whole number")]
    [InlineData("{{range $i, $x := 3}}{{end}}", "a range over the number 3 can have only one variable")]
    [InlineData("{{range .Task}}{{end}}", "range can't iterate over {t1 web.3.t1 3}")]
    [InlineData("{{printf \"%[2]s\" 1 2}}", "printf: %[ is not supported here")]
    [InlineData("{{printf \"%*d\" 1 2}}", "printf: %* is not supported here")]
    [InlineData("{{printf \"%#x\" 1}}", "printf: %#x is not supported here")]
    [InlineData("{{printf \"%T\" 1}}", "printf: %T of int is not supported here")]
    [InlineData("{{printf \"%U\" 1}}", "printf: %U of int is not supported here")]
    [InlineData("{{$x := \"a\"}}{{range 60}}{{$x = print $x $x}}{{end}}{{len $x}}", "process too much text")]
    [InlineData("{{$x := printf \"%9999s\" \"\"}}{{range 100000}}{{$y := html $x}}{{end}}", "process too much text")]
    [InlineData("{{template \"x\"}}", "{{template}} is not supported here")]
    [InlineData("{{break}}", "{{break}} outside {{range}}")]
    [InlineData("{{eq .Task.Slot 3}}", "incompatible types for comparison: 3 is string, 3 is int")]
    [InlineData("{{slice .Service.Name 2 9}}", "is outside the string, which has 3 bytes")]
    [InlineData("{{range 1000000000}}{{end}}", "range over 1000000000: the maximum is 100000")]
    [InlineData("{{range 100000}}{{range 100000}}{{end}}{{end}}", "takes more than 1000000 steps")]
    [InlineData("{{index .Service.Name}}x{{index .Service.Name \"a\"}}", "index needs a map and a string")]
    [InlineData("{{\"open}}", "{{ without }}")]
    [InlineData("{{.Service.Name .Task.ID}}", "unexpected")]
    public void What_cannot_be_expanded_is_named(string text, string error) =>
        Assert.Contains(error, Assert.Throws<TemplateException>(() => Expand(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Any_text_either_expands_or_is_refused() =>
        CsCheck.Gen.String[CsCheck.Gen.Char["{}.- \"`|()aN/*\\if$=:,0%"], 0, 40].ForAll(text =>
        {
            try
            {
                Expand(text);
            }
            catch (TemplateException)
            {
                // Refused.
            }
        });

    [Fact]
    public void Environment_hostname_and_mounts_of_a_task_are_expanded()
    {
        SwarmTask task = Task.Clone();
        task.Spec = new TaskSpec
        {
            Container = new ContainerSpec { Hostname = "{{.Service.Name}}{{.Task.Slot}}", Env = { "A={{.Node.Hostname}}", "{{B}}" } },
        };
        task.Spec.Container.Mounts.Add(new Mount { Source = "/data/{{.Task.Slot}}", Target = "/{{.Service.Name}}" });
        ContainerSpec expanded = task.Spec.Container.Clone();
        SpecTemplates.Expand(expanded, new TemplateContext(task, Node));
        Assert.Equal("web3", expanded.Hostname);
        Assert.Equal(["A=box", "{{B}}"], expanded.Env);
        Assert.Equal(("/data/3", "/web"), (expanded.Mounts[0].Source, expanded.Mounts[0].Target));
        Assert.Equal("/data/{{.Task.Slot}}", task.Spec.Container.Mounts[0].Source);
    }

    [Fact]
    public void A_wrong_template_is_refused_with_its_field()
    {
        SwarmTask task = Task.Clone();
        task.Spec = new TaskSpec { Container = new ContainerSpec { Env = { "A={{.Nothing}}" } } };
        TemplateException rejected = Assert.Throws<TemplateException>(
            () => SpecTemplates.Expand(task.Spec.Container, new TemplateContext(task, Node)));
        Assert.Equal("expanding env A failed: there is no .Nothing", rejected.Message);
    }
}
