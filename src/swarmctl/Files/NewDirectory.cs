using Swarmctl.Output;
using SourceFile = Skep.V1.StackSource.Types.File;

namespace Swarmctl.Files;

/// <summary>Writes the files of a stack or package, whose paths have been checked.</summary>
internal static class NewDirectory
{
    private const UnixFileMode OnlyOwner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Files keep their modes, which become those of configs, so it is the directory that keeps others out.</summary>
    public static void Write(string directory, IEnumerable<SourceFile> files)
    {
        if (Path.Exists(directory))
        {
            throw new UserException($"{directory} exists; choose a new directory with --output");
        }
        try
        {
            Directory.CreateDirectory(directory, OnlyOwner);
            foreach (SourceFile source in files)
            {
                string path = Path.Join(directory, source.Path);
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                using var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write);
                file.Write(source.Data.Span);
                File.SetUnixFileMode(file.SafeFileHandle, (UnixFileMode)source.Mode | UnixFileMode.UserRead);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"cannot write to {directory}, so the export there is incomplete: {OneLine.Of(e.Message)}");
        }
    }
}
