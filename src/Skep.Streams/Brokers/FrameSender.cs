using System.Net.Sockets;
using Skep.Kafka;
using Skep.Streams.Sending;

namespace Skep.Streams.Brokers;

/// <summary>
/// Sends what its owner has to say, on the thread that has brought it. Whatever comes meanwhile goes with the next write.
/// </summary>
/// <param name="stream">Where it goes.</param>
internal abstract class FrameSender(Stream stream) : ISender
{
    private const int AtRest = 0;
    private const int Sending = 1;
    private const int Again = 2;
    private const int LargeBytes = 4 * 1024 * 1024;

    private KafkaWriter _writer = new();
    private int _state;

    /// <summary>Told of an exception that is not the connection's. The connection is closed after it, as after any.</summary>
    public Action<Exception> OnUnexpected { get; init; } = static _ => { };

    public void Send()
    {
        if (Interlocked.Exchange(ref _state, Again) == AtRest)
        {
            _ = SendAsync();
        }
    }

    /// <summary>Writes what there is to send; nothing if there is nothing.</summary>
    protected abstract void Fill(KafkaWriter writer);

    /// <summary>The other side has gone.</summary>
    protected abstract void OnBroken();

    private async Task SendAsync()
    {
        try
        {
            do
            {
                Volatile.Write(ref _state, Sending);
                while (true)
                {
                    _writer.Clear();
                    Fill(_writer);
                    if (_writer.Length == 0)
                    {
                        break;
                    }

                    await stream.WriteAsync(_writer.Written);
                    if (_writer.Written.Length > LargeBytes)
                    {
                        _writer = new KafkaWriter();
                    }
                }
            }
            while (Interlocked.CompareExchange(ref _state, AtRest, Sending) != Sending);
        }
        catch (Exception e)
        {
            if (e is not (IOException or SocketException or ObjectDisposedException or OperationCanceledException))
            {
                OnUnexpected(e);
            }

            // The state stays, so that nothing more is sent.
            OnBroken();
        }
    }
}
