using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Skep.Linux;
using Skep.Sketches;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Output;

namespace Swarmctl.Sketches;

/// <summary>Reads and writes the files of sketches and seeds.</summary>
internal static class SketchFiles
{
    public static readonly Option<string> Output = new("--output", "-o")
    {
        Description = "Save the sketch in this file (\"-\" for standard output)",
        HelpName = "string",
    };
    public static readonly Option<bool> Redis = new("--redis") { Description = "Save in the format in which Redis stores a HyperLogLog" };
    public static readonly Option<string> SeedFile = new("--seed-file")
    {
        Description = "Hash keys with the secret seed in this file, 16 bytes as hex (created if missing)",
        HelpName = "string",
    };

    // The size of the largest filter.
    private const long MaxFileBytes = int.MaxValue - 1024;
    private const int MaxSeedFileBytes = 4096;

    /// <summary>The seed to hash with; null for the compatible profile.</summary>
    public static SketchSeed? Seed(ParseResult flags, CommandEnvironment around)
    {
        if (flags.GetValue(SeedFile) is not { } path)
        {
            return null;
        }
        try
        {
            if (!File.Exists(path))
            {
                MakeSeed(path, around);
            }
            return new FileInfo(path).Length <= MaxSeedFileBytes
                ? SketchSeed.FromBytes(Convert.FromHexString(File.ReadAllText(path).Trim()))
                : throw new FormatException("the file is too large to be a seed");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            throw new UserException($"{path} does not contain a seed of {SketchSeed.SizeBytes * 2} hex digits: {e.Message}");
        }
    }

    public static void Save(string path, byte[] bytes, CommandEnvironment around) =>
        OutputFile.Write(path, OutputFile.Readable, replace: true, around, file => file.Write(bytes));

    /// <summary>
    /// Locks the file to save if the sketch is also read from it. Otherwise, keys that another command adds between reading and writing
    /// would be lost. Waits for other commands, and makes them wait until the result is disposed. Call this before reading the files.
    /// </summary>
    public static IDisposable? LockIfReplaced(ParseResult flags, string[]? sources, CommandEnvironment around) =>
        flags.GetValue(Output) is { } path && sources?.Any(s => AreSame(path, s)) == true ? Lock(path, around) : null;

    /// <summary>
    /// Waits until no other command updates a file in the same directory, and makes others wait until the result is disposed.
    /// </summary>
    public static IDisposable? Lock(string path, CommandEnvironment around)
    {
        SafeFileHandle? handle = Posix.LockDirectory(Path.GetDirectoryName(OutputFile.Resolve(path))!);
        if (handle is null)
        {
            around.Error.WriteLine(
                $"Warning: {path} cannot be locked on this file system; keys that another command adds to it at the same time may be lost");
        }
        return handle;
    }

    /// <summary>Whether both paths lead to the same file, after following symbolic links.</summary>
    public static bool AreSame(string path, string other) =>
        FileStatus.Of(path) is { Type: FileType.Regular } && FileStatus.Of(other) is { Type: FileType.Regular }
            && OutputFile.Resolve(path) == OutputFile.Resolve(other);

    /// <summary>Reads a file, a pipe, or standard input ("-"), once.</summary>
    public static byte[] Read(string path, CommandEnvironment around)
    {
        try
        {
            if (path == "-")
            {
                using var bytes = new MemoryStream();
                (around.Input ?? Console.OpenStandardInput()).CopyTo(bytes);
                return bytes.ToArray();
            }
            return new FileInfo(path).Length <= MaxFileBytes
                ? File.ReadAllBytes(path)
                : throw new UserException($"{path} is too large to be a sketch");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be read: {e.Message}");
        }
    }

    /// <summary>Reads a sketch; an error names the file.</summary>
    public static T Parse<T>(string path, ReadOnlySpan<byte> bytes, SketchSeed? seed, Parser<T> parse)
    {
        if (CorruptSketch.Cause(bytes) is { } cause)
        {
            throw new UserException($"{path}: {cause}");
        }
        try
        {
            return parse(bytes, seed);
        }
        catch (SketchFormatException e)
        {
            throw new UserException($"{path}: {e.Message}");
        }
    }

    public static HyperLogLog ParseDistinct(string path, ReadOnlySpan<byte> bytes, SketchSeed? seed) => bytes.StartsWith("HYLL"u8)
        ? Parse(path, bytes, null, static (b, _) => HyperLogLog.ParseRedis(b))
        : Parse(path, bytes, seed, HyperLogLog.Parse);

    private static void MakeSeed(string path, CommandEnvironment around)
    {
        byte[] made = Encoding.ASCII.GetBytes(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SketchSeed.SizeBytes)) + "\n");
        try
        {
            OutputFile.Write(path, OutputFile.Secret, replace: false, around, file => file.Write(made));
        }
        catch (UserException) when (File.Exists(path))
        {
            // Another command created the file at the same moment: both use it.
        }
    }

    public delegate T Parser<T>(ReadOnlySpan<byte> bytes, SketchSeed? seed);
}
