using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Skep.Identity.Files;
using Skep.Linux;
using Skep.Raft;

namespace Skep.Node.StateFiles;

/// <summary>
/// The file <c>manager-addresses</c>: the last known addresses of the other managers, <c>{"version":1,"members":[{"id","addr"}]}</c> with
/// ids in hexadecimal, the latest address of a member first. It is only a hint, so an unreadable file is ignored.
/// </summary>
internal sealed partial class MemberAddressFile(StateDirectory state, ILogger<MemberAddressFile> logger)
{
    private const int Version = 1;
    private const int MaxSizeBytes = 64 * 1024;

    private readonly string _path = PathIn(state);
    private readonly Lock _gate = new();
    private IReadOnlyList<RaftMember>? _next;
    private bool _isWriting;

    /// <summary>Completes when all pending writes have succeeded or failed.</summary>
    public Task Saved { get; private set; } = Task.CompletedTask;

    public static void Remove(StateDirectory state) => File.Delete(PathIn(state));

    public IReadOnlyList<RaftMember> Load()
    {
        try
        {
            return !File.Exists(_path) ? []
                : new FileInfo(_path).Length > MaxSizeBytes ? throw new InvalidDataException($"it has more than {MaxSizeBytes} bytes")
                : Read(File.ReadAllBytes(_path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or JsonException)
        {
            LogNotRead(logger, _path, e.Message);
            return [];
        }
    }

    /// <summary>Writes the file in the background, skipping versions that are superseded before their turn.</summary>
    public void Save(IReadOnlyList<RaftMember> members)
    {
        lock (_gate)
        {
            _next = members;
            if (!_isWriting)
            {
                _isWriting = true;
                Saved = Task.Run(Write);
            }
        }
    }

    private static string PathIn(StateDirectory state) => Path.Combine(state.Root, "manager-addresses");

    private static List<RaftMember> Read(byte[] json)
    {
        SavedAddresses saved = JsonSerializer.Deserialize(json, MemberAddressJson.Default.SavedAddresses)
            ?? throw new InvalidDataException("it is empty");
        return saved.Version != Version
            ? throw new InvalidDataException($"it has version {saved.Version}, this build reads {Version}")
            : [.. (saved.Members ?? []).Select(
                static m => ulong.TryParse(m?.Id, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong id)
                    && m.Address is { Length: > 0 } address
                    ? new RaftMember(id, address)
                    : throw new InvalidDataException("an entry has no member ID or no address"))];
    }

    private void Write()
    {
        while (true)
        {
            IReadOnlyList<RaftMember> members;
            lock (_gate)
            {
                if (_next is null)
                {
                    _isWriting = false;
                    return;
                }
                (members, _next) = (_next, null);
            }
            try
            {
                var saved = new SavedAddresses(
                    Version,
                    [.. members.Select(static m => new SavedAddress(m.Id.ToString("x16", CultureInfo.InvariantCulture), m.Address))]);
                WholeFile.Write(_path, JsonSerializer.SerializeToUtf8Bytes(saved, MemberAddressJson.Default.SavedAddresses));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                LogNotSaved(logger, _path, e.Message);
            }
        }
    }

    [LoggerMessage(
        EventId = 2262,
        Level = LogLevel.Warning,
        Message = "Ignoring the saved manager addresses in {Path}: {Reason}. The file will be rewritten")]
    private static partial void LogNotRead(ILogger logger, string path, string reason);

    [LoggerMessage(
        EventId = 2263, Level = LogLevel.Warning, Message = "Failed to save the manager addresses in {Path}: {Reason}")]
    private static partial void LogNotSaved(ILogger logger, string path, string reason);
}

internal sealed record SavedAddresses(
    [property: JsonPropertyName("version")] int Version, [property: JsonPropertyName("members")] IReadOnlyList<SavedAddress>? Members);

internal sealed record SavedAddress([property: JsonPropertyName("id")] string? Id, [property: JsonPropertyName("addr")] string? Address);

[JsonSerializable(typeof(SavedAddresses))]
internal sealed partial class MemberAddressJson : JsonSerializerContext;
