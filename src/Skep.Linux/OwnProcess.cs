using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>Replaces this process with another build, keeping its PID, parent, flags and output.</summary>
public static unsafe class OwnProcess
{
    /// <summary>Executes a program in this process.</summary>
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
}
