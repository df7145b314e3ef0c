using System.Globalization;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.DataPlane.Control;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.DataPlane;

/// <summary>
/// The table that was put in force last, kept so that a restarted data plane begins with it. It is written to two files in
/// turn, so that one is whole whatever stops the machine. Both are opened while the process is still root's, since the user
/// that it becomes need not reach the folder.
/// </summary>
internal sealed partial class KeptTable : IDisposable
{
    private static readonly JsonFormatter Formatter = new(
        new JsonFormatter.Settings(formatDefaultValues: false).WithPreserveProtoFieldNames(true).WithIndentation());
    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly ILogger _logger;
    private readonly FileStream?[] _files = new FileStream?[2];

    // How often a table was written. Writes take turns: an even one went to the first file, an odd one to the second.
    private long _written;

    /// <summary>Opens the folder, and makes it where it is missing.</summary>
    /// <param name="logger">Told what goes wrong: a table that cannot be kept is in force all the same.</param>
    public KeptTable(string directory, ILogger logger)
    {
        (_directory, _logger) = (directory, logger);
        try
        {
            WholeFile.MakeOwnerOnlyDirectory(directory);
            for (int i = 0; i < _files.Length; i++)
            {
                _files[i] = new FileStream(Path.Combine(directory, $"table-{i}.json"), new FileStreamOptions
                {
                    Mode = FileMode.OpenOrCreate,
                    Access = FileAccess.ReadWrite,
                    Share = FileShare.Read,
                    BufferSize = 0,
                    UnixCreateMode = WholeFile.Secret,
                });
                Read(_files[i]!);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotKept(logger, directory, e.Message);
        }
    }

    /// <summary>The table that was kept last; null where there is none.</summary>
    public DataPlaneTable? Table { get; private set; }

    /// <summary>The digest of the file that the data plane was last started with; empty where it was none.</summary>
    public string FileDigest { get; set; } = "";

    /// <summary>
    /// Keeps the table that is in force when its turn comes, so that of two writers the later one leaves the newer table.
    /// </summary>
    public void Save(Func<DataPlaneTable> inForce)
    {
        lock (_gate)
        {
            if (_files[(_written + 1) % _files.Length] is not { } file)
            {
                return;
            }
            try
            {
                byte[] text = Encoding.UTF8.GetBytes($"// {_written + 1} {FileDigest}\n{Formatter.Format(inForce())}\n");
                file.SetLength(0);
                file.Position = 0;
                file.Write(text);
                file.Flush(flushToDisk: true);
                _written++;
            }
            catch (IOException e)
            {
                LogNotKept(_logger, _directory, e.Message);
            }
        }
    }

    public void Dispose()
    {
        foreach (FileStream? file in _files)
        {
            file?.Dispose();
        }
    }

    // A file that was being written when the machine stopped is passed over: the other one is whole.
    private void Read(FileStream file)
    {
        using var reader = new StreamReader(file, leaveOpen: true);
        string text = reader.ReadToEnd();
        if (text.Split('\n', 2)[0].Split(' ') is not ["//", var count, var digest]
            || !long.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out long number) || number <= _written)
        {
            return;
        }
        try
        {
            Table = TableText.Parse(text);
            (_written, FileDigest) = (number, digest);
        }
        catch (FormatException e)
        {
            LogNotRead(_logger, file.Name, e.Message);
        }
    }

    [LoggerMessage(
        EventId = 6102,
        Level = LogLevel.Warning,
        Message = "The table in force is not kept for the next start: {Reason}. --state-dir names the folder, which is {Directory}")]
    private static partial void LogNotKept(ILogger logger, string directory, string reason);

    [LoggerMessage(
        EventId = 6103,
        Level = LogLevel.Warning,
        Message = "The kept table {File} cannot be read; the one kept before it is used: {Reason}")]
    private static partial void LogNotRead(ILogger logger, string file, string reason);
}
