using System.Net.Sockets;
using Skep.Kafka;
using Skep.Streams.Sending;

namespace Skep.Streams.Brokers;

/// <summary>Sends its owner's pending data on the calling thread. Data that arrives during a write goes with the next one.</summary>
internal abstract class FrameSender(Stream stream) : ISender
{
    private const int Idle = 0;
    private const int Sending = 1;
    private const int Again = 2;
    private const int LargeBytes = 4 * 1024 * 1024;

    private KafkaWriter _writer = new();
    private int _state;

    /// <summary>Called for an exception that is not a connection error. The connection is then closed.</summary>
    public Action<Exception> OnUnexpected { get; init; } = static _ => { };

    public void Send()
    {
        if (Interlocked.Exchange(ref _state, Again) == Idle)
        {
            _ = SendAsync();
        }
    }

    /// <summary>Writes the pending data, if any.</summary>
    protected abstract void Fill(KafkaWriter writer);

    /// <summary>Called when the connection has broken.</summary>
    protected abstract void OnBroken();

    private async Task SendAsync()
    {
        try
        {
            do
            {
                Interlocked.Exchange(ref _state, Sending); // a full fence: the queues must be read after it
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
            while (Interlocked.CompareExchange(ref _state, Idle, Sending) != Sending);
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
