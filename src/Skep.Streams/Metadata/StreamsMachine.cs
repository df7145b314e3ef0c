using System.Collections.Concurrent;
using Google.Protobuf;
using Skep.Raft;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>The state machine of the replicated metadata, and its subscribers.</summary>
internal sealed class StreamsMachine : IStateMachine
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<ulong, TaskCompletionSource<Outcome>> _awaited = [];
    private readonly List<Action<StreamsRecords>> _followers = [];
    private StreamsMetadata _current = StreamsMetadata.Empty;

    /// <summary>The latest state that is applied here.</summary>
    public StreamsMetadata Current => Volatile.Read(ref _current);

    /// <summary>Proposes a command, and returns its outcome.</summary>
    /// <exception cref="Exception">As of <see cref="ReplicaGroup.ProposeAsync(ReadOnlyMemory{byte}, CancellationToken)"/>.</exception>
    public async Task<Outcome> ProposeAsync(
        Func<ReadOnlyMemory<byte>, CancellationToken, Task> append, StreamsCommand command, CancellationToken ct)
    {
        ulong token = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
        command.Token = token;
        var outcome = new TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited[token] = outcome;
        try
        {
            await append(command.ToByteArray(), ct);
            return await outcome.Task;
        }
        finally
        {
            _awaited.TryRemove(token, out _);
        }
    }

    /// <summary>Subscribes to all future changes.</summary>
    /// <param name="follower">It must not block.</param>
    /// <param name="begin">Gets the state before the first change. It must not block.</param>
    /// <returns>Ends the subscription.</returns>
    public Action Follow(Action<StreamsRecords> follower, Action<StreamsMetadata> begin)
    {
        lock (_gate)
        {
            begin(_current);
            _followers.Add(follower);
        }

        return () =>
        {
            lock (_gate)
            {
                _followers.Remove(follower);
            }
        };
    }

    public void Apply(ulong index, ReadOnlyMemory<byte> command)
    {
        StreamsCommand parsed = StreamsCommand.Parser.ParseFrom(command.Span);
        (StreamsRecords changes, Outcome outcome) = StreamsRules.Apply(_current, parsed, (long)index);
        if (changes.Records.Count > 0)
        {
            lock (_gate)
            {
                Volatile.Write(ref _current, _current.With(changes));
                _followers.ForEach(f => f(changes));
            }
        }

        if (_awaited.TryGetValue(parsed.Token, out TaskCompletionSource<Outcome>? awaited))
        {
            awaited.TrySetResult(outcome);
        }
    }

    public Func<Stream, CancellationToken, Task> CaptureSnapshot()
    {
        StreamsMetadata captured = _current;
        return (stream, _) =>
        {
            foreach (StreamsRecord record in captured.ToRecords())
            {
                record.WriteDelimitedTo(stream);
            }

            return Task.CompletedTask;
        };
    }

    public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct)
    {
        var whole = new StreamsRecords { IsWhole = true };
        while (Wire.TryRead(snapshot, StreamsRecord.Parser) is { } record)
        {
            whole.Records.Add(record);
        }

        lock (_gate)
        {
            Volatile.Write(ref _current, _current.With(whole));
            _followers.ForEach(f => f(whole));
        }

        return Task.CompletedTask;
    }
}
