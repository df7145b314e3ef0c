using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Secrets;

/// <summary>A secret or a config.</summary>
internal sealed record DataObject(IMessage Message, string Id, Annotations? Annotations, Meta? Meta, string? Driver = null);

/// <summary>The commands of secrets and configs, which differ only in their API calls and in that a secret can have a driver.</summary>
internal abstract class DataObjectCommands(string kind, Option<string>? driver)
{
    private readonly Argument<string[]> _newName = CommandFactory.Words($"{kind} name");
    private readonly Argument<string[]> _names = CommandFactory.Words($"{kind} ID or name");
    private readonly Option<bool> _quiet = CommonFlags.Quiet($"Only display {kind} IDs");
    private readonly FilterFlag _filter = new("id", "label", "name");
    private readonly Option<string[]> _label = CommonFlags.NewLabel();
    private readonly Option<string> _templateDriver = CommonFlags.Text(
        "--template-driver", "Template engine that expands {{ }} expressions for each task: golang");
    private readonly Option<string> _file =
        CommonFlags.Text("--file", $"Rather than read the {kind} from STDIN, read from the given file").Alias("-f");

    public Command All(string description) => CommandFactory.Group(
        kind,
        description,
        CommandFactory.Make(
            "create", $"Create a {kind}", CreateAsync,
            [_newName, .. driver is null ? [] : (Symbol[])[driver], _file, _label, _templateDriver]),
        CommandFactory.Make("inspect", $"Inspect a {kind}", InspectAsync, _names),
        CommandFactory.Make("ls", $"List {kind}s", ListAsync, _filter, _quiet),
        RemoveCommand.Make($"Remove a {kind}", _names, $"remove command takes at least one {kind} ID or name", RemoveAsync));

    /// <summary>Creates the object, and returns its ID.</summary>
    protected abstract Task<string> AddAsync(Session s, SecretSpec spec, CancellationToken ct);

    protected abstract Task<DataObject> FindAsync(Session s, string name, CancellationToken ct);

    protected abstract Task<IEnumerable<DataObject>> AllAsync(Session s, CancellationToken ct);

    protected abstract Task DeleteAsync(Session s, string id, CancellationToken ct);

    private async Task CreateAsync(Session s, CancellationToken ct)
    {
        string name = s.One(
            _newName, $"create command takes a unique {kind} name as an argument, and accepts {kind} data via stdin or via a file");
        var spec = new SecretSpec
        {
            Annotations = new() { Name = name, Labels = { s.Labels(_label) } },
            Templating = s.Has(_templateDriver) ? new() { Name = s.Flags.GetValue(_templateDriver) } : null,
            Driver = driver is not null && s.Has(driver) ? new() { Name = s.Flags.GetValue(driver) } : null,
        };
        if (spec.Driver is null)
        {
            spec.Data = ByteString.CopyFrom(await DataFlag.ReadAsync(s, _file, ct));
        }
        else if (s.Has(_file))
        {
            throw new UserException("secret data cannot be provided when using a driver: specify either --driver or --file");
        }
        s.Output.WriteLine(await AddAsync(s, spec, ct));
    }

    private async Task InspectAsync(Session s, CancellationToken ct)
    {
        DataObject found = await FindAsync(s, s.One(_names, $"inspect command takes a single {kind} ID or name"), ct);
        if (s.Json)
        {
            s.WriteJson(found.Message);
            return;
        }
        s.Output.Write(NamedObjectText.Summary(found.Id, found.Annotations, found.Meta));
    }

    private async Task ListAsync(Session s, CancellationToken ct)
    {
        Filters filters = _filter.Read(s);
        List<DataObject> all = [.. (await AllAsync(s, ct))
            .Where(x => filters.Match(x.Id, x.Annotations))
            .OrderByDescending(x => x.Meta?.CreatedAt?.ToDateTimeOffset())];
        if (s.Json)
        {
            s.WriteJson(all.Select(x => x.Message));
            return;
        }
        if (s.Flags.GetValue(_quiet))
        {
            all.ForEach(x => s.Output.WriteLine(x.Id));
            return;
        }
        TabText table = new TabText(0, 4).Header(driver is null ? ["ID", "Name", "Created"] : ["ID", "Name", "Driver", "Created"]);
        all.ForEach(x => table.Line(
            $"{x.Id}\t{x.Annotations?.Name}\t{(driver is null ? "" : x.Driver + "\t")}{HumanTime.Ago(x.Meta?.CreatedAt, s.Now)}"));
        s.Output.Write(table);
    }

    private async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        string id = (await FindAsync(s, name, ct)).Id;
        await DeleteAsync(s, id, ct);
        return id;
    }
}

/// <summary><c>swarmctl secret …</c></summary>
internal sealed class SecretCommands() : DataObjectCommands(
    "secret",
    CommonFlags.Text("--driver", "Rather than read the secret from STDIN, read the value from an external secret driver").Alias("-d"))
{
    protected override async Task<string> AddAsync(Session s, SecretSpec spec, CancellationToken ct) =>
        (await s.Control.CreateSecretAsync(new() { Spec = spec }, cancellationToken: ct)).Secret.Id;

    protected override async Task<DataObject> FindAsync(Session s, string name, CancellationToken ct) => Of(await s.SecretAsync(name, ct));

    protected override async Task<IEnumerable<DataObject>> AllAsync(Session s, CancellationToken ct) =>
        (await s.Control.ListSecretsAsync(new(), cancellationToken: ct)).Secrets.Select(Of);

    protected override Task DeleteAsync(Session s, string id, CancellationToken ct) =>
        s.Control.RemoveSecretAsync(new() { SecretId = id }, cancellationToken: ct).ResponseAsync;

    private static DataObject Of(Secret x) => new(x, x.Id, x.Spec?.Annotations, x.Meta, x.Spec?.Driver?.Name);
}

/// <summary><c>swarmctl config …</c></summary>
internal sealed class ConfigCommands() : DataObjectCommands("config", driver: null)
{
    protected override async Task<string> AddAsync(Session s, SecretSpec spec, CancellationToken ct)
    {
        var config = new ConfigSpec { Annotations = spec.Annotations, Templating = spec.Templating, Data = spec.Data };
        return (await s.Control.CreateConfigAsync(new() { Spec = config }, cancellationToken: ct)).Config.Id;
    }

    protected override async Task<DataObject> FindAsync(Session s, string name, CancellationToken ct) => Of(await s.ConfigAsync(name, ct));

    protected override async Task<IEnumerable<DataObject>> AllAsync(Session s, CancellationToken ct) =>
        (await s.Control.ListConfigsAsync(new(), cancellationToken: ct)).Configs.Select(Of);

    protected override Task DeleteAsync(Session s, string id, CancellationToken ct) =>
        s.Control.RemoveConfigAsync(new() { ConfigId = id }, cancellationToken: ct).ResponseAsync;

    private static DataObject Of(Config x) => new(x, x.Id, x.Spec?.Annotations, x.Meta);
}
