using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Configs;

/// <summary><c>swarmctl config …</c></summary>
internal static class ConfigCommands
{
    private static readonly Argument<string[]> NewName = CommandFactory.Words("config name");
    private static readonly Argument<string[]> Words = CommandFactory.Words("config ID or name");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display config IDs");
    private static readonly FilterFlag Filter = new("id", "label", "name");
    private static readonly Option<string[]> Label = CommonFlags.NewLabel();
    private static readonly Option<string> TemplateDriver = CommonFlags.Text(
        "--template-driver", "Template engine that fills in expressions between {{ and }} for each task: golang");
    private static readonly Option<string> File = new("--file", "-f")
    {
        Description = "Rather than read the config from STDIN, read from the given file",
        HelpName = "string",
    };

    public static Command All() => CommandFactory.Group(
        "config", "Config management",
        CommandFactory.Make("create", "Create a config", CreateAsync, NewName, File, Label, TemplateDriver),
        CommandFactory.Make("inspect", "Inspect a config", InspectAsync, Words),
        CommandFactory.Make("ls", "List configs", ListAsync, Filter, Quiet),
        RemoveCommand.Make("Remove a config", Words, "remove command takes at least one config ID or name", RemoveAsync));

    private static async Task CreateAsync(Session s, CancellationToken ct)
    {
        var spec = new ConfigSpec
        {
            Annotations = new()
            {
                Name = s.One(
                    NewName,
                    "create command takes a unique config name as an argument, and accepts config data via stdin or via a file"),
                Labels = { s.Labels(Label) },
            },
        };
        spec.Templating = s.Has(TemplateDriver) ? new() { Name = s.Flags.GetValue(TemplateDriver) } : null;
        spec.Data = ByteString.CopyFrom(await DataFlag.ReadAsync(s, File, ct));
        s.Output.WriteLine(
            (await s.Control.CreateConfigAsync(new() { Spec = spec }, cancellationToken: ct)).Config.Id);
    }

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        Config config = await s.ConfigAsync(s.One(Words, "inspect command takes a single config ID or name"), ct);
        if (s.Json)
        {
            s.WriteJson(config);
            return;
        }
        s.Output.Write(NamedObjectText.Summary(config.Id, config.Spec?.Annotations, config.Meta));
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        Filters filters = Filter.Read(s);
        List<Config> configs = [.. (await s.Control.ListConfigsAsync(new(), cancellationToken: ct)).Configs
            .Where(x => filters.Match(x.Id, x.Spec?.Annotations))
            .OrderByDescending(x => x.Meta?.CreatedAt?.ToDateTimeOffset())];
        if (s.Json)
        {
            s.WriteJson(configs);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            configs.ForEach(x => s.Output.WriteLine(x.Id));
            return;
        }
        var table = new TabText(0, 4);
        table.Header("ID", "Name", "Created");
        configs.ForEach(x => table.Line($"{x.Id}\t{x.Spec?.Annotations?.Name}\t{HumanTime.Ago(x.Meta?.CreatedAt, s.Now)}"));
        s.Output.Write(table);
    }

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        Config config = await s.ConfigAsync(name, ct);
        await s.Control.RemoveConfigAsync(new() { ConfigId = config.Id }, cancellationToken: ct);
        return config.Id;
    }
}
