using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Skep.Linux;

/// <summary>
/// Sockets whose completions run inline on the event thread. By default the runtime dispatches them to the thread pool, which wakes two
/// threads and costs more than handling a Raft message.
/// </summary>
/// <remarks>
/// The runtime offers this per process (DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS), or per socket through a non-public setter. Without
/// that setter, the socket behaves normally.
/// </remarks>
public static class PromptSocket
{
    /// <summary>
    /// Enables inline completions. The reader must not block or run long, because the event thread also serves other sockets.
    /// </summary>
    /// <param name="isPrompt">false to disable them.</param>
    /// <returns>false if the runtime does not support it.</returns>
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
