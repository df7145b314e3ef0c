using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Agent.Executors;
using Skep.Specs;

namespace Skep.Agent.Tests.Logs;

/// <summary>A task whose log is read as an engine's: the tail applies first, and then the time.</summary>
internal sealed class LoggingTask(string service, string id) : IController
{
    private readonly List<LogMessage> _log = [];

    public SwarmTask Running { get; } = new() { Id = id, ServiceId = service, Slot = 1, Status = new() { State = TaskState.Running } };

    public SwarmTask Ended => new(Running) { Status = new() { State = TaskState.Failed } };

    public void Write(DateTimeOffset at, ByteString data, LogStream stream = LogStream.Stdout)
    {
        lock (_log)
        {
            _log.Add(new() { Timestamp = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(at), Data = data, Stream = stream });
        }
    }

    public void Write(DateTimeOffset at, params string[] pieces) =>
        Array.ForEach(pieces, piece => Write(at, ByteString.CopyFromUtf8(piece)));

    /// <summary>Adds a record at which every read ends without an error.</summary>
    public void Tear() => Write(DateTimeOffset.MaxValue, ByteString.Empty);

    public void Rotate(int kept)
    {
        lock (_log)
        {
            _log.RemoveRange(0, _log.Count - kept);
        }
    }

    public async Task LogsAsync(
        LogSubscriptionOptions options, Func<LogMessage, CancellationToken, ValueTask> publish, CancellationToken ct)
    {
        List<LogMessage> messages;
        lock (_log)
        {
            messages = [.. options.Tail < 0 ? _log.TakeLast((int)(-options.Tail - 1)) : _log];
        }
        long since = options.Since is null ? 0 : LogFilter.NanosOf(options.Since);
        foreach (LogMessage message in messages.TakeWhile(static message => !message.Data.IsEmpty)
            .Where(message => LogFilter.NanosOf(message.Timestamp) >= since))
        {
            await publish(message, ct);
        }
    }

    public Task UpdateAsync(SwarmTask task, CancellationToken ct) => throw new NotSupportedException();

    public Task PrepareAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task StartAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task WaitAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task ShutdownAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task TerminateAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task RemoveAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task<ContainerStatus?> GetContainerStatusAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task CheckRuntimeAsync(CancellationToken ct) => throw new NotSupportedException();

    public Task<PortStatus?> GetPortStatusAsync(CancellationToken ct) => throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
