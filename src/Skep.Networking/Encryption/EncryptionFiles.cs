using System.Net;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.V1;

namespace Skep.Networking.Encryption;

/// <summary>
/// What a node remembers apart from its endpoint table: the latest settings, so that a table without them cannot turn encryption off, and
/// the endpoints at which its peers have responded. Each file begins with its format and the node's ID.
/// </summary>
internal sealed class EncryptionFiles(string directory, string nodeId, ILogger logger)
{
    private const string SettingsFile = "encryption", EndpointsFile = "wireguard-endpoints";

    private readonly byte[] _header = Encoding.UTF8.GetBytes($"skep encryption 1 {nodeId}\n");
    private readonly Dictionary<string, byte[]> _contents = [];

    public EncryptionSettings? LoadSettings() => Load(SettingsFile, EncryptionSettings.Parser.ParseFrom);

    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Save(EncryptionSettings settings) => Save(SettingsFile, settings.ToByteArray());

    public Dictionary<string, IPEndPoint> LoadEndpoints() => Load(
        EndpointsFile,
        static content => Encoding.UTF8.GetString(content).Split('\n').Select(static line => line.Split(' '))
            .Where(static words => words.Length == 2).DistinctBy(static words => words[0])
            .ToDictionary(static words => words[0], static words => IPEndPoint.Parse(words[1]))) ?? [];

    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Save(IEnumerable<KeyValuePair<string, IPEndPoint>> endpoints) => Save(
        EndpointsFile,
        Encoding.UTF8.GetBytes(string.Concat(endpoints.Select(static e => $"{e.Key} {e.Value}\n").Order(StringComparer.Ordinal))));

    private T? Load<T>(string name, Func<byte[], T> parse)
        where T : class
    {
        string path = Path.Combine(directory, name);
        try
        {
            byte[] whole = File.Exists(path) ? File.ReadAllBytes(path) : [];
            return whole.AsSpan().StartsWith(_header) ? parse(_contents[name] = whole[_header.Length..]) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            NetworkLog.FileIgnored(logger, path, e.Message);
            return null;
        }
    }

    private void Save(string name, byte[] content)
    {
        if (!content.AsSpan().SequenceEqual(_contents.GetValueOrDefault(name)))
        {
            WholeFile.Write(Path.Combine(directory, name), [.. _header, .. content]);
            _contents[name] = content;
        }
    }
}
