using Grpc.Core;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>
/// The frames that a client sends to a task. They are always read to the end: stopping would cancel the call, and with it the response in
/// flight.
/// </summary>
/// <param name="frames">The call's stream.</param>
/// <param name="gone">Cancelled when the client disconnects.</param>
internal sealed class ClientFrames(IAsyncStreamReader<ClientFrame> frames, CancellationTokenSource gone)
{
    private Task? _reading;

    /// <summary>Cancelled when the client disconnects.</summary>
    public CancellationToken Gone => gone.Token;

    /// <summary>Passes each frame to the handler until the call ends. Only the first caller gets frames.</summary>
    public Task ReadAsync(Func<ClientFrame, Task> handle) => _reading ??= ReadToEndAsync(handle);

    private async Task ReadToEndAsync(Func<ClientFrame, Task> handle)
    {
        try
        {
            bool isTaken = true;
            while (await frames.MoveNext(CancellationToken.None))
            {
                isTaken = isTaken && await TryAsync(handle, frames.Current);
            }
        }
        catch (RpcException)
        {
            // The client or the manager has disconnected.
        }

        await gone.CancelAsync();
    }

    /// <returns>False if the task accepts no more input; its final frame gives the reason.</returns>
    private static async Task<bool> TryAsync(Func<ClientFrame, Task> handle, ClientFrame frame)
    {
        try
        {
            await handle(frame);
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }
}
