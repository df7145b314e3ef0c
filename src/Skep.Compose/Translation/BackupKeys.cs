using Skep.Api;
using Skep.Specs.Schedules;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary><c>x-skep.backup</c> and <c>x-skep.topics</c>.</summary>
internal static class BackupKeys
{
    private const string DefaultSchedule = "0 3 * * *";
    private const uint DefaultDaily = 7, DefaultWeekly = 4, DefaultMonthly = 6;

    public static void Apply(StackDraft stack)
    {
        Setting extension = Mapping(stack.Root["x-skep"], "backup, topics, and those of a package");
        Setting topics = extension["topics"];
        stack.Spec.Topics.Add(topics.Texts.Distinct().Order(StringComparer.Ordinal));
        Report(topics.Whole(), BackupRules.WhyInvalidTopics(stack.Spec.Topics));
        stack.Locate(StackLocations.Stack, stack.Spec.Name, "topics", topics);

        Setting backup = Mapping(extension["backup"], "repository, schedule, time-zone, keep and exclude");
        if (backup.IsSet && backup.IsMapping)
        {
            stack.Spec.Backup = Read(stack, backup);
            stack.Locate(StackLocations.Stack, stack.Spec.Name, "backup", backup);
        }
    }

    // An empty repository turns backups off, so that a file can take it from a variable.
    private static StackBackupSettings? Read(StackDraft stack, Setting backup)
    {
        Setting repository = backup["repository"], schedule = backup["schedule"];
        Setting keep = Mapping(backup["keep"], "daily, weekly and monthly");
        var settings = new StackBackupSettings
        {
            Repository = repository.Text ?? "",
            Schedule = schedule.Exists ? schedule.Text ?? "" : DefaultSchedule,
            TimeZone = backup["time-zone"].Text ?? "",
            Exclude = { backup["exclude"].Whole().Items.Select(entry => SourceOf(stack, entry)).Distinct().Order(StringComparer.Ordinal) },
            Keep = new()
            {
                Daily = CountOf(keep["daily"], DefaultDaily),
                Weekly = CountOf(keep["weekly"], DefaultWeekly),
                Monthly = CountOf(keep["monthly"], DefaultMonthly),
            },
        };

        // Only the managers need to know the zone.
        Report(schedule, CronSchedule.ErrorOf(settings.Schedule, timeZone: ""));
        Report(backup["time-zone"], settings.TimeZone.Length > 0 ? CronSchedule.ErrorOfZoneName(settings.TimeZone) : null);
        Report(keep, BackupRules.WhyInvalid(settings.Keep));
        if (repository.Text is "")
        {
            return null;
        }
        Report(repository, BackupRules.WhyInvalidRepository(settings.Repository));
        return settings;
    }

    // A volume's key, or a path as a service mounts it.
    private static string SourceOf(StackDraft stack, Setting entry)
    {
        string text = (entry.Text ?? "").TrimEnd('/');
        string source = text;
        if (stack.Spec.Directories.FirstOrDefault(directory => directory.Name == text) is { } known)
        {
            source = known.Kind == ProjectDirectory.Types.Kind.Bind ? known.Path : known.Volume;
        }
        else if (text.StartsWith('.'))
        {
            source = stack.GeneratedName(stack.Relative(Path.Combine(stack.Project.Directory, text)));
        }
        else if (stack.Root["volumes"].Entries.FirstOrDefault(volume => volume.Key == text) is { } declared)
        {
            return stack.NameOf(declared);
        }
        if (!stack.Services.Values.Any(service => service.Spec.Task.Container.Mounts.Any(mount => mount.Source.TrimEnd('/') == source)))
        {
            entry.Warning(
                $"no service mounts {UserText.Quote(UserText.Short(text))}; expected the key of a volume, or the path of a directory");
        }
        return source;
    }

    private static uint CountOf(Setting count, uint byDefault) => (uint)Math.Min(count.Count ?? byDefault, uint.MaxValue);

    // The reader does not check extensions.
    private static Setting Mapping(Setting setting, string keys)
    {
        if (setting.IsSet && !setting.IsMapping)
        {
            setting.Whole().Error($"expected a mapping with the keys {keys}");
        }
        return setting;
    }

    private static void Report(Setting setting, string? error)
    {
        if (error is not null)
        {
            setting.Error(error);
        }
    }
}
