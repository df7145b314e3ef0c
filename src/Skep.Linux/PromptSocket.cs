using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Skep.Linux;

/// <summary>
/// Sockets whose bytes are handled on the thread that notices them. The runtime hands what comes over to its thread pool, which wakes
/// two threads for it: for a message between members that is more than the handling costs.
/// </summary>
/// <remarks>
/// The runtime has this for all sockets of a process (DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS), or for one by a setter that is not
/// public: where a runtime has it no more, the socket is as any other.
/// </remarks>
public static class PromptSocket
{
    /// <summary>
    /// Makes a socket one of these. Whoever reads from it must not block, nor take long, on the thread on which it goes on: it
    /// serves other sockets too.
    /// </summary>
    /// <param name="isPrompt">false to make it as any other again.</param>
    /// <returns>false where the runtime cannot.</returns>
    public static bool TryMake(Socket socket, bool isPrompt = true)
    {
        try
        {
            Set(socket, isPrompt);
            return true;
        }
        catch (MissingMethodException)
        {
            return false;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    private static extern void Set(Socket socket, bool value);
}
