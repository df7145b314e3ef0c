namespace Skep.Specs.Notations;

/// <summary>File modes in the form of <c>chmod</c>: octal, with or without a leading zero.</summary>
public static class Octal
{
    /// <summary>Reads a mode, up to 07777.</summary>
    public static bool TryParse(string text, out uint mode)
    {
        mode = 0;
        foreach (char c in text)
        {
            if (c is < '0' or > '7' || mode > 0x1ff)
            {
                return false;
            }
            mode = (mode << 3) | (uint)(c - '0');
        }
        return text.Length > 0;
    }

    /// <summary>Formats a mode with a leading zero.</summary>
    public static string Format(uint mode) => "0" + Convert.ToString(mode, 8);
}
