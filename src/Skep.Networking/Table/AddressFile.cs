using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Networking.Model;

namespace Skep.Networking.Table;

/// <summary>
/// The addresses that the engine gave the tasks behind published ports and routes, one task per line. They bridge the time after a restart
/// until the engine responds, so a failure is only logged.
/// </summary>
internal sealed partial class AddressFile(string path, ILogger logger)
{
    private const string Header = "skep task addresses 1";

    private readonly Dictionary<string, IPAddress> _loaded = Load(path, logger);
    private string? _saved;

    /// <summary>The address that a task had before the restart.</summary>
    public IPAddress? Of(string taskId) => _loaded.GetValueOrDefault(taskId);

    /// <summary>Replaces the file if the addresses have changed.</summary>
    public void Save(Dictionary<string, IPAddress> addresses)
    {
        string lines = string.Concat(addresses.Select(static a => $"{a.Key} {a.Value}\n").Order(StringComparer.Ordinal));
        if (lines == _saved || (_saved is null && _loaded.Count + addresses.Count == 0))
        {
            return;
        }
        try
        {
            _saved = lines;
            WholeFile.Write(path, Encoding.UTF8.GetBytes($"{Header}\n{lines}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogFailed(logger, path, e.Message);
        }
    }

    private static Dictionary<string, IPAddress> Load(string path, ILogger logger)
    {
        var addresses = new Dictionary<string, IPAddress>();
        try
        {
            foreach (string line in File.Exists(path) && File.ReadAllLines(path) is [Header, .. var lines] ? lines : [])
            {
                if (line.Split(' ') is [var id, var text] && Addresses.Parse([text]) is [var address])
                {
                    addresses[id] = address;
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogFailed(logger, path, e.Message);
        }
        return addresses;
    }

    [LoggerMessage(7006, LogLevel.Warning, "Cannot use {Path}, so published ports wait for the engine after a restart: {Reason}")]
    private static partial void LogFailed(ILogger logger, string path, string reason);
}
