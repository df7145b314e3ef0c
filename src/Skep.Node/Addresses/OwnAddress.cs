using System.Net;
using System.Net.NetworkInformation;
using Microsoft.Extensions.Logging;

namespace Skep.Node.Addresses;

/// <summary>
/// This manager's advertised host:port. If it was detected automatically, it changes when the machine loses the address, for example after
/// a new DHCP lease.
/// </summary>
internal sealed partial class OwnAddress : IDisposable
{
    private readonly Func<string> _detect;
    private readonly ILogger<OwnAddress> _logger;
    private readonly Lock _gate = new();
    private volatile string _current;
    private CancellationTokenSource _moved = new();
    private Action<string> _onChanged = static _ => { };

    /// <param name="detect">Returns the address to advertise, at the start and whenever the machine's addresses change.</param>
    public OwnAddress(Func<string> detect, ILogger<OwnAddress> logger) => (_current, _detect, _logger) = (detect(), detect, logger);

    public string Current => _current;

    /// <summary>Cancelled at the next change.</summary>
    public CancellationToken Moved
    {
        get
        {
            lock (_gate)
            {
                return _moved.Token;
            }
        }
    }

    /// <summary>Tracks the machine's addresses until disposed.</summary>
    /// <param name="changed">Called with each new address.</param>
    public void Follow(Action<string> changed)
    {
        _onChanged = changed;
        NetworkChange.NetworkAddressChanged += OnChanged;
    }

    /// <summary>Checks whether the machine still has the address.</summary>
    public void Refresh()
    {
        CancellationTokenSource previous;
        lock (_gate)
        {
            string next = _detect();
            if (next == _current)
            {
                return;
            }
            LogMoved(_logger, _current, next);
            _current = next;
            (previous, _moved) = (_moved, new());
        }
        previous.Cancel();
        _onChanged(_current);
    }

    public void Dispose() => NetworkChange.NetworkAddressChanged -= OnChanged;

    private void OnChanged(object? sender, EventArgs e)
    {
        try
        {
            Refresh();
        }
        catch (NetworkInformationException)
        {
            // The addresses cannot be read right now; the next change event retries.
        }
    }

    [LoggerMessage(
        EventId = 2261,
        Level = LogLevel.Information,
        Message = "This machine no longer has the address {Previous}; advertising this manager at {Address}")]
    private static partial void LogMoved(ILogger logger, string previous, string address);
}
