using Skep.Supervisor.Logs;
using Skep.Supervisor.Protocol;
using Skep.Supervisor.Tasks;

namespace Skep.Supervisor.Server;

/// <summary>Sends a task's log to a client, as fast as the client reads it.</summary>
internal sealed class LogFeed : IDisposable
{
    private readonly Connection _peer;
    private readonly SupervisedTask _task;
    private readonly LogRequest _request;
    private readonly uint _requestId;
    private readonly LogCursor _cursor;
    private long _toSkip;
    private bool _ended;

    public LogFeed(Connection peer, SupervisedTask task, LogRequest request, uint requestId)
    {
        (_peer, _task, _request, _requestId) = (peer, task, request, requestId);
        _cursor = new LogCursor(task.Directory);
        if (request.Tail >= 0)
        {
            using var counting = new LogCursor(task.Directory);
            long lines = 0;
            bool isOpen = false;
            while (counting.TryNext(out long unixNs, out byte stream, out ReadOnlySpan<byte> record))
            {
                if (Wanted(unixNs, stream))
                {
                    isOpen = !EndsLine(record);
                    lines += isOpen ? 0 : 1;
                }
            }
            _toSkip = Math.Max(0, lines + (isOpen ? 1 : 0) - request.Tail);
        }
        if (request.Follow)
        {
            task.LogMoved += Pump;
        }
    }

    /// <summary>Sends records as long as the connection has buffer space.</summary>
    public void Pump()
    {
        while (!_ended && _peer.HasLogCapacity)
        {
            // Checked before reading, so that all records written before the task's end are read.
            bool ended = _task.Report.Phase == TaskPhase.Exited;
            if (_cursor.TryNext(out long unixNs, out byte stream, out ReadOnlySpan<byte> record))
            {
                if (!Wanted(unixNs, stream))
                {
                    continue;
                }
                if (_toSkip == 0)
                {
                    Send(unixNs, stream, record);
                }
                else if (EndsLine(record))
                {
                    _toSkip--;
                }
            }
            else if (ended || !_request.Follow)
            {
                Dispose();
                _peer.Write(FrameKind.LogEnd, _requestId, static _ => { });
            }
            else
            {
                return;
            }
        }
    }

    /// <summary>Stops sending.</summary>
    public void Dispose()
    {
        _ended = true;
        _task.LogMoved -= Pump;
        _cursor.Dispose();
    }

    // A long line consists of several records.
    private static bool EndsLine(ReadOnlySpan<byte> record) => record is [.., (byte)'\n'];

    private bool Wanted(long unixNs, byte stream) =>
        unixNs >= _request.SinceUnixNs
        && ((stream == LogFormat.Stdout && _request.Stdout) || (stream == LogFormat.Stderr && _request.Stderr));

    private void Send(long unixNs, byte stream, ReadOnlySpan<byte> record)
    {
        byte[] copy = record.ToArray();
        _peer.Write(FrameKind.LogRecord, _requestId, w =>
        {
            w.I64(unixNs);
            w.U8(stream);
            w.Bytes(copy);
        });
    }
}
