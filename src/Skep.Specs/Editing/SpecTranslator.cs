using System.Collections;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Specs.Flags;
using Skep.Specs.Notations;
using Skep.V1;
using F = Skep.Specs.Flags.ServiceFlags;
using FlagUses = System.Collections.Generic.IEnumerable<(Skep.Specs.Flags.Flag Flag, string Value)>;

namespace Skep.Specs.Editing;

/// <summary>
/// Implements <c>SpecEditor/Translate</c>. Every edit is expressed as flags and applied by <see cref="SpecBuilder"/>, so the console and
/// swarmctl produce the same spec.
/// </summary>
public sealed class SpecTranslator
{
    private const int MaxRequestBytes = 3 * 1024 * 1024;
    private const int MaxEntries = 2000;
    private const int MaxHostLength = 512;

    private readonly ServiceSpec? _stored;
    private readonly ObjectIndex _secrets = new(), _configs = new(), _networks = new();
    private readonly List<string> _warnings = [];

    private SpecTranslator(TranslateRequest request)
    {
        _stored = request.Stored;
        AddReferences(request.Stored?.Task);
        AddReferences(request.Spec?.Task);
        request.Secrets.ToList().ForEach(o => _secrets.Add(o.Id, o.Name));
        request.Configs.ToList().ForEach(o => _configs.Add(o.Id, o.Name));
        request.Networks.ToList().ForEach(o => _networks.Add(o.Id, o.Name));
    }

    /// <summary>Applies the request's edit, and returns the resulting spec in all its forms, or the error.</summary>
    public static TranslateResponse Translate(TranslateRequest request)
    {
        if (request.CalculateSize() > MaxRequestBytes)
        {
            return new() { Error = $"the specs and the edit exceed the limit of {ByteSizes.Format(MaxRequestBytes)}" };
        }
        if (IsTooLong(request.Spec) || IsTooLong(request.Stored))
        {
            return new() { Error = $"the editor's limits are {MaxEntries} entries per list and {MaxHostLength} characters per host" };
        }
        try
        {
            var translator = new SpecTranslator(request);
            ServiceSpec spec = request.Spec?.Clone() ?? request.Stored?.Clone() ?? SpecBuilder.NewSpec();
            ModeMerge.Merge(new GivenFlags(), spec); // a spec without a mode gets the default one, as the form shows
            return translator.Describe(request.EditCase switch
            {
                TranslateRequest.EditOneofCase.Field => translator.EditField(spec, request.Field),
                TranslateRequest.EditOneofCase.CommandLine => translator.EditLine(spec, request.CommandLine),
                _ => spec,
            });
        }
        catch (NotationException e)
        {
            return new() { Error = e.Reason };
        }
        catch (Exception e) when (e is FlagException or InvalidProtocolBufferException)
        {
            return new() { Error = e.Message };
        }
    }

    private TranslateResponse Describe(ServiceSpec spec)
    {
        (FlagUses flags, ServiceSpec result) = LineOf(spec);
        return new()
        {
            Spec = spec,
            Warnings = { _warnings.Distinct() },
            CommandLine = ServiceCommandLine.Format(_stored, flags),
            CommandLineSpec = result,
            Fields =
            {
                SpecSettings.Of(spec, _networks).Select(setting => new FlagField
                {
                    Flag = setting.Flag.Name,
                    Values = { IsCommand(setting.Flag) && setting.Values.Count > 0 ? [ShellWords.Join(setting.Values)] : setting.Values },
                    DefaultValue = setting.Default,
                    Choices = { setting.Flag.Kind == FlagKind.Switch ? ["false", "true"] : setting.Flag.Choices },
                }),
            },
        };
    }

    private ServiceSpec EditField(ServiceSpec spec, FlagField field)
    {
        List<Setting> settings = SpecSettings.Of(spec, _networks);
        ServiceSpec before = Build(null, settings.SelectMany(s => s.ToCreate())).Spec;
        Setting edited = settings.Find(s => s.Flag.Name == field.Flag) ?? throw new FlagException(null, $"unknown flag: {field.Flag}");
        IEnumerable<string> values = field.Values.Where(value => value.Length > 0);
        settings[settings.IndexOf(edited)] =
            edited with { Values = [.. IsCommand(edited.Flag) ? values.SelectMany(ShellWords.SplitCommandLine) : values] };
        ServiceSpec after = Build(null, settings.SelectMany(s => s.ToCreate()), required: edited.Flag).Spec;
        if (_stored is not null && edited.Flag == F.Replicas && (after.ReplicatedJob, before.ReplicatedJob) is ({ } job, { } old))
        {
            job.MaxConcurrent = old.MaxConcurrent; // it follows --replicas only in a new job
        }
        return WithoutStaleDigest(ThreeWayMerge.Apply(spec, before, after));
    }

    private ServiceSpec EditLine(ServiceSpec spec, string line)
    {
        GivenFlags flags = NewFlags(_warnings.Add);
        ServiceCommandLine.Parse(line, _stored, flags);
        ServiceSpec after = _stored?.Clone() ?? SpecBuilder.NewSpec();
        SpecBuilder.Apply(flags, after);
        return WithoutStaleDigest(ThreeWayMerge.Apply(spec, LineOf(spec).Spec, after));
    }

    private (FlagUses Flags, ServiceSpec Spec) LineOf(ServiceSpec spec)
    {
        List<Setting> settings = SpecSettings.Of(spec, _networks);
        if (_stored is null)
        {
            return Build(null, settings.SelectMany(s => s.ToCreate()));
        }
        HashSet<Flag> allowed = [.. F.ForUpdate];
        FlagUses flags = settings.Zip(SpecSettings.Of(_stored, _networks), (wanted, stored) => wanted.ToUpdate(stored)).SelectMany(f => f);
        bool isForced = spec.Task?.ForceUpdate > _stored.Task?.ForceUpdate;
        return Build(_stored, flags.Where(f => allowed.Contains(f.Flag)).Concat(isForced ? [(F.Force, "true")] : []));
    }

    // Omits each flag that fails, except the required one: it does not apply to this mode or runtime, or rejects the spec's value.
    private (FlagUses Flags, ServiceSpec Spec) Build(ServiceSpec? start, FlagUses uses, Flag? required = null)
    {
        List<(Flag Flag, string Value)> all = [.. uses];
        GivenFlags flags = NewFlags(required == F.Env.All ? _warnings.Add : _ => { });
        all.ForEach(use => flags.Add(use.Flag.Name, use.Value));
        while (true)
        {
            ServiceSpec spec = start?.Clone() ?? SpecBuilder.NewSpec();
            try
            {
                SpecBuilder.Apply(flags, spec);
                return (all.Where(use => flags.Has(use.Flag)), spec);
            }
            catch (FlagException e) when (e.Flag is { } failed && failed != required && flags.Has(failed))
            {
                flags.Remove(failed);
            }
        }
    }

    private GivenFlags NewFlags(Action<string> warn) => new()
    {
        Secrets = _secrets,
        Configs = _configs,
        Networks = _networks,
        MaxEntries = MaxEntries,
        Warn = warn,
        Variable = _ =>
        {
            warn("a variable without a value is unset in the task: the editor cannot read your environment; write NAME=value");
            return null;
        },
    };

    // An edited tag loses the stored image's digest, which would run the old build under the new tag.
    private ServiceSpec WithoutStaleDigest(ServiceSpec spec)
    {
        if (spec.Task?.Container?.Image.Split('@') is [string name, string digest]
            && _stored?.Task?.Container?.Image.Split('@') is [string storedName, string storedDigest]
            && digest == storedDigest && name != storedName)
        {
            spec.Task.Container.Image = name;
        }
        return spec;
    }

    // What a spec already refers to is valid, even if the caller may not list it.
    private void AddReferences(TaskSpec? task)
    {
        ContainerSpec program = ProcessForm.ProgramOf(task ?? new());
        program.Secrets.ToList().ForEach(r => _secrets.Add(r.SecretId, r.SecretName));
        program.Configs.ToList().ForEach(r => _configs.Add(r.ConfigId, r.ConfigName));
        task?.Networks.ToList().ForEach(n => _networks.Add(n.Target, n.Target));
    }

    // Flags are applied to lists entry by entry, and a hosts line becomes one flag for each name, so both need a limit.
    private static bool IsTooLong(ServiceSpec? spec)
    {
        ContainerSpec program = ProcessForm.ProgramOf(spec?.Task ?? new());
        return HasLongList(spec) || HasLongList(program)
            || program.Hosts.SelectMany(HostSyntax.Format).Index().Any(static h => h.Index >= MaxEntries || h.Item.Length > MaxHostLength);
    }

    private static bool HasLongList(object? value) => value switch
    {
        IMessage message => message.Descriptor.Fields.InDeclarationOrder().Any(field => HasLongList(field.Accessor.GetValue(message))),
        ICollection list => list.Count > MaxEntries || list.OfType<IMessage>().Any(HasLongList),
        _ => false,
    };

    private static bool IsCommand(Flag flag) => flag == F.Command || flag == F.Args;
}
