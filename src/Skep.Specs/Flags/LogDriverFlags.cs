using Docker.Swarmkit.V1;
using Skep.Specs.Notations;

namespace Skep.Specs.Flags;

/// <summary>The log driver of a service, or the default one of a cluster.</summary>
public static class LogDriverFlags
{
    /// <summary>
    /// The log driver after the flags are applied to the current one. An empty name removes the driver; options without a name replace only
    /// the options.
    /// </summary>
    public static Driver? Merge(GivenFlags flags, Flag driver, Flag options, Driver? present)
    {
        if (!flags.Has(driver) && !flags.Has(options))
        {
            return present;
        }
        var wanted = new Driver { Name = flags.Text(driver, present?.Name ?? "") };
        foreach (string option in flags.Entries(options, text => PairList.Split(text, loneNames: true)))
        {
            wanted.Options[PairList.NameOf(option)] = PairList.ValueOf(option);
        }
        string[] dropped = [.. (present?.Options ?? []).Where(o => !wanted.Options.ContainsKey(o.Key)).Select(o => o.Key)];
        if (dropped.Length > 0)
        {
            string flag = flags.Has(options) ? options.Name : driver.Name;
            flags.Warn(
                $"{flag} replaces all options of the log driver, which drops {string.Join(", ", dropped)}; to keep them, give them "
                + $"again with {options.Name}");
        }
        return wanted.Name.Length > 0 ? wanted
            : wanted.Options.Count == 0 ? null
            : throw new FlagException(options, $"{options.Name} needs {driver.Name}: name the log driver that the options are for");
    }
}
