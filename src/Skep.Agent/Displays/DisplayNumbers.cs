using System.Net.Sockets;

namespace Skep.Agent.Displays;

/// <summary>The numbers of the node's displays.</summary>
internal static class DisplayNumbers
{
    // Above the numbers that a local desktop or ssh uses.
    private const int FirstNumber = 100;
    private const int NumberCount = 10_000;
    private const int Backlog = 256;

    // A server that has just been given a number listens a moment later, so no number is given twice in a row.
    private static int s_last = -1;

    /// <summary>
    /// Finds a number that no display of the node has. X clients of a task that shares the host's network try the abstract socket of a
    /// number first, so the display listens there, too.
    /// </summary>
    /// <param name="former">The number to try first.</param>
    /// <exception cref="IOException">All are in use.</exception>
    public static (int Number, Socket Listener) Reserve(int? former)
    {
        for (int i = 0; i < NumberCount; i++)
        {
            int number = former is { } known && i == 0
                ? known
                : FirstNumber + (int)((uint)Interlocked.Increment(ref s_last) % NumberCount);
            try
            {
                return (number, Listen($"\0{TaskDisplay.Target}/X{number}"));
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // In use by another task.
            }
        }

        throw new IOException($"the task's display cannot be opened: all {NumberCount} display numbers are in use on this node");
    }

    /// <summary>Listens on a unix socket.</summary>
    /// <exception cref="SocketException">The socket is in use.</exception>
    public static Socket Listen(string path)
    {
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen(Backlog);
            return listener;
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }
}
