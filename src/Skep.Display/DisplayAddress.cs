using System.Globalization;

namespace Skep.Display;

/// <summary>Where an X server listens, as the variable <c>DISPLAY</c> says.</summary>
/// <param name="Path">The path of its unix socket; null if it listens on TCP.</param>
/// <param name="Host">The host of a server that listens on TCP; null for a unix socket.</param>
public sealed record DisplayAddress(string? Path, string? Host, int Number)
{
    private const int FirstPort = 6000;
    private const int MaxNumber = 65535 - FirstPort;

    /// <summary>The port of a server that listens on TCP.</summary>
    public int Port => FirstPort + Number;

    /// <summary>
    /// Reads <c>:0</c>, <c>unix:0.0</c>, <c>host:10.0</c>, or XQuartz's <c>/private/tmp/com.apple.launchd.…/org.xquartz:0</c>, the whole of
    /// which is the path of a socket.
    /// </summary>
    /// <param name="hasUnixSockets">Whether X servers of this machine listen on unix sockets; not on Windows.</param>
    /// <exception cref="DisplayException">The value names no display.</exception>
    public static DisplayAddress Parse(string display, bool hasUnixSockets = true)
    {
        int colon = display.LastIndexOf(':');
        string[] numbers = colon < 0 ? [] : display[(colon + 1)..].Split('.');
        if (numbers.Length is 0 or > 2 || !int.TryParse(numbers[0], NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            || number > MaxNumber)
        {
            throw new DisplayException($"DISPLAY is \"{display}\": expected for instance :0 or localhost:10.0");
        }
        string host = display[..colon];
        if (host.StartsWith('/'))
        {
            return new DisplayAddress($"{host}:{numbers[0]}", null, number);
        }
        return host is "" or "unix"
            ? hasUnixSockets ? new DisplayAddress($"/tmp/.X11-unix/X{number}", null, number) : new DisplayAddress(null, "127.0.0.1", number)
            : new DisplayAddress(null, host.Trim('[', ']'), number);
    }
}
