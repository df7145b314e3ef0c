using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>The process that runs this code.</summary>
public static unsafe partial class OwnProcess
{
    private const int OpenFilesResource = 7;

    /// <summary>The limit on file descriptors (RLIMIT_NOFILE).</summary>
    public static ulong MaxOpenFiles()
    {
        ulong* softAndHard = stackalloc ulong[2];
        return GetResourceLimit(OpenFilesResource, softAndHard) == 0 ? softAndHard[0] : ulong.MaxValue;
    }

    /// <summary>Replaces this process with another build, keeping its PID, parent, flags and output.</summary>
    /// <returns>The error message; the call returns only on failure.</returns>
    public static string Exec(string program, string[] flags)
    {
        string[] arguments = [program, .. flags];
        nint* list = (nint*)NativeMemory.AllocZeroed((nuint)arguments.Length + 1, (nuint)sizeof(nint));
        for (int i = 0; i < arguments.Length; i++)
        {
            list[i] = Marshal.StringToCoTaskMemUTF8(arguments[i]);
        }

        _ = Libc.Execute(program, list);
        return $"cannot restart {program}: {Marshal.GetLastPInvokeErrorMessage()}";
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetResourceLimit(int resource, ulong* limits);
}
