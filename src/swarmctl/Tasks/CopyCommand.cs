using System.CommandLine;
using System.IO.Compression;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary><c>swarmctl task cp</c>: copies files between this machine and a task, wherever it runs, with the rules of docker cp.</summary>
internal static class CopyCommand
{
    private const string Archive = "-";

    private static readonly Argument<string[]> Words = CommandFactory.Words("task:path|path|- task:path|path|-");

    public static Command Make() => CommandFactory.Make(
        "cp", "Copy files between a running task and this machine; - is a tar archive on standard input or output", RunAsync, Words);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Flags.GetValue(Words) ?? [];
        if (words.Length != 2)
        {
            throw new UserException("cp needs a source and a destination, such as: swarmctl task cp web.1:/etc/hosts .");
        }
        Array.ForEach(words, NonUtf8Names.CheckArgument);
        ((string? Task, string Path) from, (string? Task, string Path) to) = (Parse(words[0]), Parse(words[1]));
        if ((from.Task is null) == (to.Task is null))
        {
            throw new UserException(
                $"{(from.Task is null ? "neither path is" : "both paths are")} in a task: one of them must be TASK:PATH, and the other a "
                + "path on this machine");
        }
        SwarmTask task = await RunningTask.FindAsync(s, from.Task ?? to.Task!, ct);
        await (from.Task is null ? SendAsync(s, from.Path, task.Id, to.Path, ct) : ReceiveAsync(s, task.Id, from.Path, to.Path, ct));
    }

    // A colon after a slash belongs to a file's name.
    private static (string? Task, string Path) Parse(string word)
    {
        int colon = word.IndexOf(':', StringComparison.Ordinal);
        if (colon <= 0 || word.AsSpan(0, colon).Contains('/'))
        {
            return (null, word);
        }
        string path = word[(colon + 1)..];
        return (word[..colon], path.StartsWith('/') ? path : "/" + path);
    }

    private static async Task ReceiveAsync(Session s, string taskId, string path, string to, CancellationToken ct)
    {
        using TaskChannel channel = await TaskChannel.OpenAsync(
            s, new() { TaskId = taskId, Copy = new() { Path = path }, Compress = true }, ct);
        await using Stream archive = channel.Decompressed();
        try
        {
            if (to == Archive)
            {
                await using Stream output = s.Around.KeyOutput();
                await archive.CopyToAsync(output, ct);
            }
            else
            {
                WarnOfSpecialFiles(s, await TaskArchive.ExtractAsync(archive, to, ct));
            }
            // The archive may end before the connection does, which says whether it was complete.
            await archive.CopyToAsync(Stream.Null, ct);
        }
        catch (Exception e) when (e is InvalidDataException or UserException && channel.Error.Length > 0)
        {
            // The archive is incomplete for the reason that the task's node gives.
            throw new UserException(channel.Error);
        }
        if (channel.Error.Length > 0)
        {
            throw new UserException(channel.Error);
        }
    }

    private static void WarnOfSpecialFiles(Session s, List<string> names)
    {
        if (names.Count > 0)
        {
            s.Around.Warn(OneLine.Of(
                $"devices and pipes were not copied: {UserText.List(names)}. A tar archive keeps them: swarmctl task cp TASK:PATH - | "
                + "tar -xf -"));
        }
    }

    private static async Task SendAsync(Session s, string from, string taskId, string path, CancellationToken ct)
    {
        if (from != Archive && !Path.Exists(from))
        {
            throw new UserException($"{from}: no such file or directory on this machine");
        }
        if (from != Archive)
        {
            NonUtf8Names.CheckSource(from);
        }
        using TaskChannel channel = await TaskChannel.OpenAsync(
            s, new() { TaskId = taskId, Copy = new() { Path = path, IntoTask = true } }, ct);
        PathInfo there = await channel.PathInfoAsync(ct);
        if (!there.IsFolder && (from == Archive || (there.Exists && Directory.Exists(from))))
        {
            throw new UserException(
                $"{path} is {(there.Exists ? "a file" : "missing")}: an archive or directory must be copied into a directory");
        }
        Task sending = from == Archive
            ? channel.SendAllAsync(s.Around.OpenInput(), ct)
            : TaskArchive.ArchiveAsync(
                from, there.IsFolder ? null : Path.GetFileName(Path.TrimEndingDirectorySeparator(path)), channel.SendAllAsync, ct);
        // The task's side ends the connection when it has everything, or cannot continue.
        Task ending = channel.Output.CopyToAsync(Stream.Null, ct);
        await Task.WhenAny(sending, ending);

        // If the source cannot be read, the task's side would wait for the rest. It copies nothing once the connection is closed.
        if (sending.Exception?.InnerException is UserException or (IOException and not CallEndedException))
        {
            await sending;
        }
        await ending;
        if (channel.Error.Length > 0)
        {
            throw new UserException(channel.Error);
        }
        await sending;
    }
}
