using System.Globalization;
using System.Text;

namespace Skep.Linux;

/// <summary>This process's command line, which every user of the machine can read in <c>/proc</c>.</summary>
public static unsafe class OwnArguments
{
    // arg_start and arg_end are the fields 48 and 49 of /proc/self/stat. The third field is the first one after the name.
    private const int StartField = 48 - 3;

    /// <summary>Masks the values of flags with asterisks. The program's own arguments are copies and stay intact.</summary>
    public static void HideValues(string[] arguments, params string[] flags)
    {
        for (int i = 0; i < arguments.Length; i++)
        {
            string[] parts = arguments[i].Split(['=', ':'], 2);
            if (flags.Contains(parts[0]))
            {
                Hide(parts.Length == 2 ? parts[1] : arguments.ElementAtOrDefault(i + 1));
            }
        }
    }

    private static void Hide(string? secret)
    {
        if (string.IsNullOrEmpty(secret))
        {
            return;
        }

        byte[] bytes = Encoding.UTF8.GetBytes(secret);
        Span<byte> rest = InMemory();
        while (rest.IndexOf(bytes) is >= 0 and int at)
        {
            rest.Slice(at, bytes.Length).Fill((byte)'*');
            rest = rest[(at + bytes.Length)..];
        }
    }

    // Empty where the addresses are not given, as under an emulator.
    private static Span<byte> InMemory()
    {
        const string Stat = "/proc/self/stat";
        string text = File.Exists(Stat) ? File.ReadAllText(Stat) : "";
        string[] fields = text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return fields.Length > StartField + 1
            && nuint.TryParse(fields[StartField], CultureInfo.InvariantCulture, out nuint start) && start > 0
            && nuint.TryParse(fields[StartField + 1], CultureInfo.InvariantCulture, out nuint end) && end > start
            ? new Span<byte>((void*)start, (int)(end - start))
            : [];
    }
}
