using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Skep.V1;

namespace Swarmctl.Clusters;

/// <summary>The archive of a bug report, with a directory for each node.</summary>
/// <param name="result">Counts what is added.</param>
internal sealed class DiagnosticTar(Stream file, DiagnosticArchive result, DateTimeOffset now) : IDisposable
{
    private const int MaxNameChars = 64;

    private readonly TarWriter _writer = new(new GZipStream(file, CompressionLevel.Optimal, leaveOpen: true));
    private readonly HashSet<string> _completeNodes = [];

    public void Add(DiagnosticPart part)
    {
        string directory = part.NodeId.Length == 0 ? "" : $"nodes/{Safe(part.Hostname)}-{Safe(part.NodeId)}/";
        foreach (DiagnosticFile entry in part.Files)
        {
            Add(directory + Safe(entry.Name), entry.Text);
        }
        if (part.Error.Length > 0)
        {
            result.Errors.Add($"node {Safe(part.Hostname)}: {part.Error}");
        }
        else if (part.NodeId.Length > 0)
        {
            _completeNodes.Add(part.NodeId);
            result.CompleteNodes = (uint)_completeNodes.Count;
        }
    }

    public void Add(string path, string text)
    {
        using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
        _writer.WriteEntry(
            new PaxTarEntry(TarEntryType.RegularFile, $"skep-diagnose/{path}") { DataStream = content, ModificationTime = now });
    }

    public void Dispose() => _writer.Dispose();

    // A node chooses these names, and they must not lead out of its directory.
    private static string Safe(string name) => string.Concat(name.Take(MaxNameChars).DefaultIfEmpty()
        .Select(static (c, index) => char.IsAsciiLetterOrDigit(c) || (index > 0 && c is '.' or '-') ? c : '_'));
}
