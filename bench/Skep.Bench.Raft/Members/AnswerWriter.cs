using System.Buffers;
using System.Buffers.Binary;

namespace Skep.Bench.Raft;

/// <summary>Writes responses immediately, batching those that arrive during a write.</summary>
internal sealed class AnswerWriter(Stream stream)
{
    private const int SizeBytes = 5;

    private readonly Lock _gate = new();
    private ArrayBufferWriter<byte> _waiting = new(4096);
    private ArrayBufferWriter<byte> _sending = new(4096);
    private bool _writing;

    public void Write(IEnumerable<(int Number, bool Taken)> answers)
    {
        lock (_gate)
        {
            foreach ((int number, bool taken) in answers)
            {
                Span<byte> answer = _waiting.GetSpan(SizeBytes);
                BinaryPrimitives.WriteInt32LittleEndian(answer, number);
                answer[4] = taken ? (byte)1 : (byte)0;
                _waiting.Advance(SizeBytes);
            }

            if (_writing)
            {
                return;
            }

            _writing = true;
        }

        _ = WriteAsync();
    }

    private async Task WriteAsync()
    {
        try
        {
            while (true)
            {
                lock (_gate)
                {
                    if (_waiting.WrittenCount == 0)
                    {
                        _writing = false;
                        return;
                    }

                    (_waiting, _sending) = (_sending, _waiting);
                }

                await stream.WriteAsync(_sending.WrittenMemory);
                _sending.ResetWrittenCount();
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The client disconnected.
        }
    }
}
