using System.IO.Pipelines;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>The frames of a volume session: steps with their input, and their output, heartbeats and results.</summary>
internal sealed class VolumeConnection(ClientFrames leader, IClientStreamWriter<TaskFrame> responses, TimeProvider time)
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(2);
    private static readonly PipeOptions Buffering = new(
        pauseWriterThreshold: 16 * VolumeBackups.ChunkBytes,
        resumeWriterThreshold: 8 * VolumeBackups.ChunkBytes,
        minimumSegmentSize: VolumeBackups.ChunkBytes,
        useSynchronizationContext: false);

    private readonly Channel<(VolumeStep Step, PipeReader Input)> _steps = Channel.CreateBounded<(VolumeStep, PipeReader)>(1);
    private Pipe _input = new();

    public delegate Task<VolumeStepResult> StepRunner(VolumeStep step, Stream input, Stream output, CancellationToken ct);

    /// <summary>Runs steps until one fails or the session is canceled. No step is running afterwards.</summary>
    public async Task ServeAsync(StepRunner run, CancellationToken ct)
    {
        _ = leader.ReadAsync(frame => ReceiveAsync(frame, ct));
        await foreach ((VolumeStep step, PipeReader input) in _steps.Reader.ReadAllAsync(ct))
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
            var output = new Pipe(Buffering);
            Task<VolumeStepResult> running = Task.Run(() => RunAsync(run, step, input, output.Writer, ending.Token), ct);
            try
            {
                await SendAsync(output.Reader, ct);
            }
            finally
            {
                await ending.CancelAsync();
                await output.Reader.CompleteAsync();
                await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            await responses.WriteAsync(new() { VolumeResult = new(await running) { IsDone = true } }, ct);
        }
    }

    private static async Task<VolumeStepResult> RunAsync(
        StepRunner run, VolumeStep step, PipeReader input, PipeWriter output, CancellationToken ct)
    {
        await using var buffered = new BufferedStream(output.AsStream(), VolumeBackups.ChunkBytes);
        await using var received = new BufferedStream(input.AsStream(), VolumeBackups.ChunkBytes);

        // Blocking reads take no token.
        await using CancellationTokenRegistration unblock = ct.Register(input.CancelPendingRead);
        return await run(step, received, buffered, ct);
    }

    private async Task ReceiveAsync(ClientFrame frame, CancellationToken ct)
    {
        switch (frame.FrameCase)
        {
            case ClientFrame.FrameOneofCase.VolumeStep:
                _input = new(Buffering);
                await _steps.Writer.WriteAsync((frame.VolumeStep, _input.Reader), ct);
                break;
            case ClientFrame.FrameOneofCase.Input:
                await _input.Writer.WriteAsync(frame.Input.Memory, ct);
                break;
            case ClientFrame.FrameOneofCase.InputEnded:
                await _input.Writer.CompleteAsync();
                break;
        }
    }

    private async Task SendAsync(PipeReader output, CancellationToken ct)
    {
        await using ITimer heartbeats = time.CreateTimer(_ => output.CancelPendingRead(), null, HeartbeatInterval, HeartbeatInterval);
        ReadResult read;
        do
        {
            read = await output.ReadAsync(ct);
            foreach (ReadOnlyMemory<byte> part in read.Buffer)
            {
                await responses.WriteAsync(new() { Output = UnsafeByteOperations.UnsafeWrap(part) }, ct);
            }
            output.AdvanceTo(read.Buffer.End);
            if (read.IsCanceled)
            {
                await responses.WriteAsync(new() { VolumeResult = new() }, ct);
            }
        }
        while (!read.IsCompleted);
    }
}
