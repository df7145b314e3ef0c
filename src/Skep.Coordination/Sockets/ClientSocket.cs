using System.Buffers;
using System.Net.Sockets;
using Skep.Coordination.Serving;
using Skep.Linux;
using Skep.Raft;

namespace Skep.Coordination.Sockets;

/// <summary>Carries the bytes of one client's connection. Nothing more is read from a client that does not read its responses.</summary>
internal sealed class ClientSocket : IClientLink, IThreadPoolWorkItem
{
    private const int LargeResponseBytes = 1024 * 1024;

    /// <summary>The most consecutive reads from one busy client before the thread serves others.</summary>
    private const int MaxInARow = 4;

    private const int Idle = 0;
    private const int Sending = 1;
    private const int Again = 2;
    private static readonly TimeSpan LastWordTimeout = TimeSpan.FromSeconds(5);

    private readonly Member _member;
    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly Connection _connection;
    private readonly TaskCompletionSource _closing = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _capacity;
    private int _sending;
    private bool _isReceiving;
    private bool _isOneOfFew;
    private bool _isPrompt;

    /// <param name="stream">What its bytes are read from and written to.</param>
    /// <param name="isOneOfFew">
    /// Whether its light requests are served on the socket's I/O thread, which is cheaper. Many clients need many threads.
    /// </param>
    public ClientSocket(Member member, Socket socket, Stream stream, ConnectionPeer peer, bool isOneOfFew)
    {
        (_member, _socket, _stream, _isOneOfFew) = (member, socket, stream, isOneOfFew);
        _connection = member.Accept(this, peer);
        Prompt(isOneOfFew);
    }

    /// <summary>Serves the connection until it ends.</summary>
    public async Task RunAsync()
    {
        try
        {
            await Task.WhenAny(ReceiveAsync(), _closing.Task).Unwrap();

            // The last responses are still sent, but a client that does not read them is not waited for.
            await _over.Task.WaitAsync(LastWordTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The client went away.
        }
        finally
        {
            _member.Detach(_connection);
            await _stream.DisposeAsync();
        }
    }

    void IClientLink.Wake(bool here)
    {
        SignalCapacity();
        if (_connection.State >= ConnectionState.Closing)
        {
            _closing.TrySetResult();
        }
        // The thread that handles this client's requests sends the responses itself.
        if (!Volatile.Read(ref _isReceiving) && Interlocked.Exchange(ref _sending, Again) == Idle)
        {
            if (here)
            {
                _ = SendAsync();
            }
            else
            {
                ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
            }
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    private async Task ReceiveAsync()
    {
        // TLS keeps buffers of its own for as long as a read waits.
        var received = new ReceiveBuffer(hasLittle: _stream is NetworkStream);
        int inARow = 0;
        try
        {
            while (true)
            {
                if (received.IsEmpty && (received.IsLittle || _socket.Available == 0))
                {
                    received.Shrink();
                    if (received.FreeSpace.IsEmpty)
                    {
                        ValueTask<int> waiting = _stream.ReadAsync(Memory<byte>.Empty);
                        inARow = waiting.IsCompleted ? inARow : 0;
                        await waiting;
                    }
                }
                received.EnsureCapacity();
                if (++inARow > MaxInARow)
                {
                    // This may be the thread on which all other clients' bytes arrive.
                    inARow = 0;
                    await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                }
                ValueTask<int> reading = _stream.ReadAsync(received.FreeSpace);
                inARow = reading.IsCompleted ? inARow : 0;
                int count = await reading;
                if (count == 0)
                {
                    _over.TrySetResult();
                    return;
                }
                if (received.Add(count) && _socket.Available > 0)
                {
                    // More has arrived already: all of it is handled together.
                    continue;
                }
                Prompt(_isOneOfFew || received.IsPinging);
                for (bool isLeft = true; isLeft;)
                {
                    (long left, isLeft) = Receive(received.Unread);
                    received.Keep(left);
                    if (_connection.State >= ConnectionState.Closing)
                    {
                        return;
                    }
                    await WaitForCapacityAsync();
                }
            }
        }
        finally
        {
            received.Return();
        }
    }

    // A client that only pings is served on the thread on which its bytes arrive, which costs the least. Where there are many clients, one
    // that sends other requests is served on a thread of the pool.
    private void Prompt(bool isPrompt)
    {
        if (isPrompt != _isPrompt)
        {
            _isPrompt = isPrompt;
            PromptSocket.TryMake(_socket, isPrompt);
        }
    }

    // Returns how many bytes are left, and whether that is because too much waits to be sent.
    private (long Left, bool IsFull) Receive(ReadOnlySequence<byte> bytes)
    {
        Volatile.Write(ref _isReceiving, true);
        bool isFull = _member.Receive(_connection, ref bytes);
        Volatile.Write(ref _isReceiving, false);
        if (Interlocked.Exchange(ref _sending, Again) == Idle)
        {
            _ = SendAsync();
        }
        return (bytes.Length, isFull);
    }

    private async Task WaitForCapacityAsync()
    {
        while (_member.IsFull(_connection))
        {
            var capacity = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Volatile.Write(ref _capacity, capacity);
            if (_member.IsFull(_connection))
            {
                await capacity.Task;
            }
        }
    }

    private void SignalCapacity()
    {
        if (Volatile.Read(ref _capacity) is not null)
        {
            Interlocked.Exchange(ref _capacity, null)?.TrySetResult();
        }
    }

    private async Task SendAsync()
    {
        try
        {
            do
            {
                Interlocked.Exchange(ref _sending, Sending);
                while (_member.TakeOutput(_connection) is { Length: > 0 } output)
                {
                    SignalCapacity();

                    // Large responses would hold up the other clients that are served on the same thread.
                    _isOneOfFew &= output.Length < LargeResponseBytes;
                    try
                    {
                        await _stream.WriteAsync(output.Buffer.AsMemory(0, output.Length));
                    }
                    finally
                    {
                        ArrayPool<byte>.Shared.Return(output.Buffer);
                    }
                }
                if (_connection.State >= ConnectionState.Closing)
                {
                    _over.TrySetResult();
                    return;
                }
            }
            while (Interlocked.CompareExchange(ref _sending, Idle, Sending) != Sending);
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            // The state stays at sending, so that nothing more is sent.
            _over.TrySetResult();
        }
    }
}
