using Swarmctl.Connection;

namespace Swarmctl.Coordination;

/// <summary>Shows on standard error how many znodes are done, if that is a terminal.</summary>
internal sealed class NodeProgress(CommandEnvironment around, string what, int? of) : IDisposable
{
    private const int EveryMs = 200;

    private readonly bool _show = around.ErrorIsTerminal();
    private long _shownAt;
    private bool _shown;

    public void Show(int done)
    {
        long now = Environment.TickCount64;
        if (_show && now - _shownAt >= EveryMs)
        {
            (_shownAt, _shown) = (now, true);
            around.Error.Write(of is int all ? $"\r\e[K{done:N0} of {all:N0} znodes {what}" : $"\r\e[K{done:N0} znodes {what}");
        }
    }

    public void Dispose()
    {
        if (_shown)
        {
            around.Error.Write("\r\e[K");
        }
    }
}
