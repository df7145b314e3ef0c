using System.CommandLine;
using Skep.Sketches;
using Swarmctl.Connection;

namespace Swarmctl.Sketches;

/// <summary><c>sketch bloom --against</c>: a filter for pipes that prints each key as soon as it is read.</summary>
internal static class BloomQuery
{
    public static void Run(ParseResult flags, CommandEnvironment around, SketchSeed? seed, (string Name, BloomFilter Filter)[] filters)
    {
        bool learn = flags.GetValue(SketchCommands.Learn);
        if (learn && filters.Length > 1)
        {
            throw new UserException("--learn needs exactly one --against FILTER, which receives the new keys");
        }

        // A live input may never end.
        if (!learn)
        {
            Warn();
        }

        // One worker, so that the keys keep their order.
        around.Output.Flush();
        try
        {
            using var output = new BufferedStream(around.KeyOutput(), 64 * 1024);
            var lookup = new BloomLookup(filters, flags.GetValue(SketchCommands.Invert), learn, output);
            Input.Feed<BloomLookupSink>(flags, around, [new BloomLookupSink(lookup)], output.Flush).Checked();
        }
        catch (IOException e) when (!Output.Posix.IsBrokenPipe(e))
        {
            throw new UserException($"the keys cannot be written: {e.Message}");
        }
        if (learn)
        {
            Save(flags, around, seed, filters[0].Name, filters[0].Filter);
            Warn();
        }

        void Warn()
        {
            foreach ((string name, BloomFilter filter) in filters)
            {
                BloomWarnings.IfOftenWrong(around, name, filter, flags.GetValue(SketchCommands.Rate));
            }
        }
    }

    // Other commands may have added keys to the same file meanwhile.
    private static void Save(ParseResult flags, CommandEnvironment around, SketchSeed? seed, string name, BloomFilter learnt)
    {
        string path = flags.GetValue(SketchFiles.Output) ?? name;
        if (!SketchFiles.AreSame(path, name))
        {
            SketchFiles.Save(path, learnt.ToBytes(), around);
            return;
        }
        using IDisposable? alone = SketchFiles.Lock(path, around);
        try
        {
            learnt.Merge(SketchFiles.Parse(path, SketchFiles.Read(path, around), seed, BloomFilter.Parse));
        }
        catch (MergeRefusedException e)
        {
            throw new UserException(
                $"another command replaced the filter {path} in the meantime, so it was not changed; save the result "
                + $"with -o FILE: {e.Message}");
        }
        SketchFiles.Save(path, learnt.ToBytes(), around);
    }
}
