using System.Security.Cryptography;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Calls;

namespace Skep.WebConsole.Sockets;

/// <summary>
/// Repeats a read, and sends each response that differs from the last. Its cost depends on how long the read takes, and not on how many
/// changes the cluster makes.
/// </summary>
internal sealed class SocketWatch(int id, JsonSocket socket, UserGateway gateway, Credentials credentials, TimeProvider time)
{
    // A read is followed by a pause of so many times its duration, within the two bounds.
    private const int PauseFactor = 50;
    private const int LargestResponseBytes = 2 * 1024 * 1024;

    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(15);

    // Usage, streams and the managers change without the store.
    private static readonly TimeSpan PauseWithoutChanges = TimeSpan.FromSeconds(4);

    private string? _sent;
    private TimeSpan _lastRead;

    public async Task RunAsync(ApiMethod method, IMessage request, CancellationToken ct)
    {
        if (method.Rule.IsAudited || method.IsLogIn || method.Descriptor.IsServerStreaming)
        {
            throw Refusal.Invalid($"{method.Name} cannot be watched: expected a read-only unary method");
        }
        while (true)
        {
            // Users see their own changes immediately.
            var ownChange = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            gateway.Changed += OnChanged;
            try
            {
                (ulong version, long start) = (gateway.StoreVersion, time.GetTimestamp());
                await ReadAsync(method, request, ct);
                await PauseAsync(time.GetElapsedTime(start), version, ownChange.Task, ct);
            }
            finally
            {
                gateway.Changed -= OnChanged;
            }

            void OnChanged(string token)
            {
                if (token == credentials.Token)
                {
                    ownChange.TrySetResult();
                }
            }
        }
    }

    private async Task PauseAsync(TimeSpan read, ulong version, Task ownChange, CancellationToken ct)
    {
        // A single slow read has waited for something, such as an election, and says nothing about its cost.
        TimeSpan min = (read < _lastRead ? read : _lastRead) * PauseFactor;
        _lastRead = read;
        TimeSpan paused = TimeSpan.Zero;
        do
        {
            await Task.WhenAny(ownChange, Task.Delay(ShortestPause, time, ct));
            ct.ThrowIfCancellationRequested();
            paused += ShortestPause;
        }
        while (!ownChange.IsCompleted && paused < MaxPause
            && (paused < min || (paused < PauseWithoutChanges && gateway.StoreVersion == version)));
    }

    private async Task ReadAsync(ApiMethod method, IMessage request, CancellationToken ct)
    {
        try
        {
            CallResponse response = await gateway.CallAsync(method, request, credentials, ct);
            if (response.Message.CalculateSize() > LargestResponseBytes)
            {
                throw Refusal.TooMuch($"a watched response is limited to {LargestResponseBytes} bytes: watch a page of Lists instead");
            }
            await SendIfNewAsync(Convert.ToHexString(SHA256.HashData(response.Message.ToByteArray())) + response.Stale, json =>
            {
                json.WriteMessage("message", response.Message);
                if (response.Stale is { } stale)
                {
                    json.WriteString("stale", stale);
                }
            });
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.ResourceExhausted)
        {
            await SendIfNewAsync(e.Status.Detail, json => json.WriteError(e.Status));
        }
    }

    private Task SendIfNewAsync(string outcome, Action<Utf8JsonWriter> write)
    {
        bool isNew = outcome != _sent;
        _sent = outcome;
        return isNew ? socket.SendAsync(id, write) : Task.CompletedTask;
    }
}
