using System.Globalization;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.DataPlane.Control;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.DataPlane;

/// <summary>
/// Persists the active table for a restart. Writes alternate between two files, so that one is always intact after a crash. Both are opened
/// as root, because the unprivileged user may have no access to the directory.
/// </summary>
internal sealed partial class SavedTable : IDisposable
{
    private static readonly JsonFormatter Formatter = new(
        new JsonFormatter.Settings(formatDefaultValues: false).WithPreserveProtoFieldNames(true).WithIndentation());
    private readonly Lock _gate = new();
    private readonly string _directory;
    private readonly ILogger _logger;
    private readonly FileStream?[] _files = new FileStream?[2];

    // The number of writes. Even ones go to the first file, odd ones to the second.
    private long _written;

    /// <summary>Opens the directory, and creates it if needed.</summary>
    /// <param name="logger">Receives errors. A table that cannot be saved still applies.</param>
    public SavedTable(string directory, ILogger logger)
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

    /// <summary>The last saved table; null if there is none.</summary>
    public DataPlaneTable? Table { get; private set; }

    /// <summary>The digest of the --table file at the last start; empty if there was none.</summary>
    public string FileDigest { get; set; } = "";

    /// <summary>Saves the table that is active when the write starts, so that the later of two writers saves the newer table.</summary>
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

    // Skip a file torn by a crash: the other one is intact.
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
        Message = "Failed to save the active table in {Directory} (--state-dir); it will be lost on restart: {Reason}")]
    private static partial void LogNotKept(ILogger logger, string directory, string reason);

    [LoggerMessage(
        EventId = 6103,
        Level = LogLevel.Warning,
        Message = "Cannot read the saved table {File}; using the previous one: {Reason}")]
    private static partial void LogNotRead(ILogger logger, string file, string reason);
}
