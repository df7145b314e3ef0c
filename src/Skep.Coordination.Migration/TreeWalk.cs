using System.Runtime.CompilerServices;
using Skep.Coordination.Client;
using Skep.Jute;

namespace Skep.Coordination.Migration;

/// <summary>Reads a tree level by level, with many requests in flight.</summary>
public static class TreeWalk
{
    internal const int MaxInFlight = 128;

    /// <summary>A znode that was read, with the names of its children.</summary>
    public readonly record struct Found<T>(string Path, T Value, IReadOnlyList<string> Children);

    public static string Child(string parent, string name) => parent == "/" ? "/" + name : $"{parent}/{name}";

    /// <summary>Reads a znode and its descendants, parents first. Znodes that are removed meanwhile are skipped.</summary>
    public static async IAsyncEnumerable<Found<T>> AllAsync<T>(
        string from, Func<string, Task<Found<T>>> read, [EnumeratorCancellation] CancellationToken ct)
    {
        var waiting = new Queue<string>([from]);
        var inFlight = new Queue<(string Path, Task<Found<T>> Reading)>();
        while (waiting.Count + inFlight.Count > 0)
        {
            ct.ThrowIfCancellationRequested();
            while (inFlight.Count < MaxInFlight && waiting.TryDequeue(out string? next))
            {
                inFlight.Enqueue((next, read(next)));
            }
            (string path, Task<Found<T>> reading) = inFlight.Dequeue();
            Found<T> found;
            try
            {
                found = await reading;
            }
            catch (CoordinationException e) when (e.ErrorCode == ErrorCode.NoNode && path != from)
            {
                continue;
            }
            foreach (string child in found.Children)
            {
                waiting.Enqueue(Child(path, child));
            }
            yield return found;
        }
    }

    /// <summary>Reads the metadata of a znode and of its descendants.</summary>
    public static IAsyncEnumerable<Found<Stat>> AllAsync(CoordinationClient client, string from, CancellationToken ct) => AllAsync(
        from,
        async path =>
        {
            NodeChildren node = await client.GetChildrenAsync(path, ct);
            return new Found<Stat>(path, node.Stat, node.Children);
        },
        ct);
}
