using Skep.Pipelines.Definition;
using Swarmctl.Connection;

namespace Swarmctl.Pipelines;

/// <summary>Reads a pipeline's definition from a file, or from standard input ("-").</summary>
internal static class DefinitionFile
{
    /// <summary>The original bytes, and the parsed definition.</summary>
    /// <exception cref="UserException">The file cannot be read, or something in it is wrong.</exception>
    public static async Task<(byte[] Bytes, PipelineDefinition Definition)> ReadAsync(
        string path, CommandEnvironment around, CancellationToken ct)
    {
        try
        {
            byte[] bytes = path == "-" ? await around.ReadInputAsync(ReadAllAsync) : await File.ReadAllBytesAsync(path, ct);
            return (bytes, DefinitionReader.Read(bytes, path == "-" ? null : Path.GetFileNameWithoutExtension(path)));
        }
        catch (DefinitionException e)
        {
            throw new UserException($"{path}: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be read: {e.Message}");
        }
    }

    /// <summary>Also refuses a definition that is probably a mistake. A stored one must keep running.</summary>
    public static async Task<(byte[] Bytes, PipelineDefinition Definition)> ReadNewAsync(
        string path, CommandEnvironment around, CancellationToken ct)
    {
        (byte[] bytes, PipelineDefinition definition) = await ReadAsync(path, around, ct);
        return definition.Problem is { } problem ? throw new UserException($"{path}: {problem}") : (bytes, definition);
    }

    private static async Task<byte[]> ReadAllAsync(Stream input)
    {
        using var bytes = new MemoryStream();
        await input.CopyToAsync(bytes);
        return bytes.ToArray();
    }
}
