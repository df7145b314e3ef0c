using System.CommandLine;
using Skep.Api.Backups;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Duration = Google.Protobuf.WellKnownTypes.Duration;

namespace Swarmctl.Volumes;

/// <summary>The flags that the commands for backups of volumes and of the cluster share.</summary>
internal static class BackupFlags
{
    public static readonly Option<string> Repository = CommonFlags.Text(
        "--repository", "s3:https://HOST/BUCKET[/PATH] with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a directory on the node",
        "url");
    public static readonly Option<string> PassphraseFile = CommonFlags.Text(
        "--passphrase-file", "Read the backup's passphrase from this file (default: prompt for it)");
    public static readonly Option<string> Schedule = CommonFlags.Text(
        "--schedule", "Back up to the repository at these times instead of now, such as '0 3 * * *'; 'off' removes the schedule", "cron");
    public static readonly Option<string> TimeZone = CommonFlags.Text("--time-zone", "Time zone of the schedule (default UTC)", "zone");
    public static readonly Option<ulong> Keep = CommonFlags.Count("--keep", "Number of snapshots to keep in the repository (default: all)");
    public static readonly Option<string> Service = CommonFlags.Text(
        "--service", "Service whose task runs the command, if several use the volume", "name");
    public static readonly Option<string> MaxDowntime = CommonFlags.Text(
        "--max-downtime", "Give up and start the tasks again if they are stopped for longer (default 1h)", "duration");

    /// <summary>A flag's text; empty if it is not set. An unset variable in a script must not change what a command does.</summary>
    public static string TextOf(Session s, Option<string> flag) => !s.Has(flag) ? ""
        : s.Flags.GetValue(flag) is { Length: > 0 } text ? text
        : throw new UserException($"{flag.Name} is empty; specify a value, or omit the flag");

    public static async Task<string> NodeIdAsync(Session s, Option<string> flag, CancellationToken ct) =>
        s.Has(flag) ? (await s.LiveNodeAsync(TextOf(s, flag), ct)).Id : "";

    public static Duration? DowntimeOf(Session s) => s.Has(MaxDowntime) ? CommonFlags.Duration(s, MaxDowntime) : null;

    /// <summary>Refuses flags that would have no effect.</summary>
    public static void Refuse(Session s, string when, params Option[] flags)
    {
        if (flags.FirstOrDefault(s.Has) is { } flag)
        {
            throw new UserException($"{flag.Name} does not apply {when}");
        }
    }

    /// <param name="isNew">Whether it is prompted for twice.</param>
    public static string Passphrase(Session s, bool isNew)
    {
        try
        {
            string passphrase = s.Has(PassphraseFile) ? BackupSecret.ReadPassphraseFile(TextOf(s, PassphraseFile))
                : isNew ? s.Around.AskPassphraseTwice()
                : s.Around.AskSecret("Passphrase: ") ?? throw new UserException("there is no terminal; specify --passphrase-file");
            _ = BackupSecret.Passphrase(passphrase);
            return passphrase;
        }
        catch (BackupException e)
        {
            throw new UserException(e.Message);
        }
    }

    /// <summary>Null for that of the schedule.</summary>
    public static BackupRepository? RepositoryOf(Session s, bool mayBeNew)
    {
        if (!s.Has(Repository))
        {
            Refuse(s, "without a repository or a file", PassphraseFile);
            return null;
        }
        return At(s, TextOf(s, Repository), mayBeNew);
    }

    /// <summary>A location with its passphrase and keys.</summary>
    public static BackupRepository At(Session s, string location, bool mayBeNew)
    {
        return new()
        {
            Location = location.Length > 1 ? location.TrimEnd('/') : location,
            Passphrase = Passphrase(s, mayBeNew),
            AccessKeyId = ForS3("AWS_ACCESS_KEY_ID"),
            SecretAccessKey = ForS3("AWS_SECRET_ACCESS_KEY"),
            Region = ForS3("AWS_DEFAULT_REGION"),
        };

        string ForS3(string variable) => location.StartsWith("s3:", StringComparison.Ordinal) ? s.Around.Variable(variable) ?? "" : "";
    }
}
