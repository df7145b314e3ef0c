using System.Diagnostics;
using Swarmctl.Output;

namespace Swarmctl.Images;

/// <summary>
/// The standard output of a <c>docker</c> process. A read throws a <see cref="UserException"/> if the process fails or stalls, so a
/// truncated output never looks complete. Disposing it ends the process.
/// </summary>
internal sealed class DockerOutput : ReadOnlyStream
{
    private const int MaxErrorChars = 2000;

    private readonly Process _process;
    private readonly string _failure;
    private readonly TimeSpan _timeout;
    private readonly CancellationToken _ct;
    private readonly CancellationTokenRegistration _cancellation;
    private readonly ITimer _timer;
    private readonly Task<string> _errors;
    private volatile bool _hasStalled;

    public DockerOutput(Process process, string failure, TimeSpan timeout, TimeProvider time, CancellationToken ct)
    {
        (_process, _failure, _timeout, _ct) = (process, failure, timeout, ct);
        _errors = FirstErrorsAsync(process.StandardError);
        _cancellation = ct.Register(Kill);
        _timer = time.CreateTimer(_ => Stall(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public override int Read(Span<byte> buffer)
    {
        _timer.Change(_timeout, Timeout.InfiniteTimeSpan);
        try
        {
            int count = _process.StandardOutput.BaseStream.Read(buffer);
            if (count == 0 && !buffer.IsEmpty)
            {
                RequireSuccess();
            }
            return count;
        }
        finally
        {
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _timer.Dispose();
            _cancellation.Dispose();
            Kill();
            _process.Dispose();
        }
        base.Dispose(disposing);
    }

    private static async Task<string> FirstErrorsAsync(StreamReader errors)
    {
        char[] text = new char[MaxErrorChars];
        int length = await errors.ReadBlockAsync(text);
        await errors.BaseStream.CopyToAsync(Null);
        return OneLine.Of(new string(text, 0, length)).Trim();
    }

    private void RequireSuccess()
    {
        _process.WaitForExit();
        _ct.ThrowIfCancellationRequested();
        if (_hasStalled)
        {
            throw new UserException($"{_failure}: the engine sent nothing for {_timeout.TotalSeconds} s");
        }
        if (_process.ExitCode != 0)
        {
            // An ssh process that docker has started may keep the pipe open.
            string errors = _errors.Wait(TimeSpan.FromSeconds(5), _ct) ? _errors.Result : "";
            throw new UserException($"{_failure}: {(errors.Length > 0 ? errors : $"docker exited with code {_process.ExitCode}")}");
        }
    }

    private void Stall()
    {
        _hasStalled = true;
        Kill();
    }

    private void Kill()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
        }
    }
}
