using Skep.Api;
using Skep.Streams.Mirrors;
using Skep.V1;

namespace Skep.Streams.Backups;

internal static class TopicSelection
{
    /// <summary>The names that a backup or restore covers.</summary>
    /// <param name="owner">What has the topics, for the error.</param>
    /// <exception cref="IOException">A topic is missing, or there is none. Such a backup would displace the good ones.</exception>
    public static List<string> Among(IEnumerable<string> names, StreamsSelection selection, string owner)
    {
        List<string> selected = [.. names.Where(name => MirrorSpecs.Selects(selection.Topics, name))];
        if (selection.Topics.Where(static topic => !topic.EndsWith('*')).Except(selected).FirstOrDefault() is { } missing)
        {
            throw new IOException($"{owner} has no topic {UserText.Short(missing)}");
        }

        return selected.Count > 0 ? selected : throw new IOException($"{owner} has no topic {UserText.List(selection.Topics)}".TrimEnd());
    }
}
