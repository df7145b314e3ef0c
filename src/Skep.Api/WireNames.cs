using System.Text;
using Docker.Swarmkit.V1;

namespace Skep.Api;

/// <summary>
/// Converts the names of C# enum values (<c>OnFailure</c>) to and from those in the .proto files (<c>ON_FAILURE</c>). It needs no protobuf
/// descriptors, which are removed from the trimmed command line.
/// </summary>
public static class WireNames
{
    /// <summary>The name in the .proto file; the number if this version does not know the value.</summary>
    public static string Of<T>(T value)
        where T : struct, Enum
    {
        string name = value.ToString();
        if (name.Length == 0 || !char.IsAsciiLetterUpper(name[0]))
        {
            return name;
        }
        var text = new StringBuilder((name.Length * 2) + 11);
        // The protobuf generator removes the name of the enum where it is a prefix of the value's name.
        if (typeof(T) == typeof(ContainerSpec.Types.Isolation))
        {
            text.Append("ISOLATION_");
        }
        else if (typeof(T) == typeof(LogStream))
        {
            text.Append("LOG_STREAM_");
        }
        else if (typeof(T) == typeof(V1.EncryptionPhase))
        {
            text.Append("ENCRYPTION_PHASE_");
        }
        for (int i = 0; i < name.Length; i++)
        {
            if (i > 0 && char.IsAsciiLetterUpper(name[i]))
            {
                text.Append('_');
            }
            text.Append(char.ToUpperInvariant(name[i]));
        }
        return Exceptions(text.ToString());
    }

    /// <summary>
    /// Parses a name. Case does not matter, and words may be separated by _ or - or nothing: on-failure, ON_FAILURE, onfailure.
    /// </summary>
    public static bool TryParse<T>(string? text, out T value)
        where T : struct, Enum
    {
        value = default;
        if (string.IsNullOrEmpty(text))
        {
            return false;
        }
        string wanted = Bare(text);
        foreach (T candidate in Enum.GetValues<T>())
        {
            if (string.Equals(Bare(Of(candidate)), wanted, StringComparison.OrdinalIgnoreCase))
            {
                value = candidate;
                return true;
            }
        }
        return false;
    }

    private static string Bare(string text) => text.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal);

    // The C# spelling does not show where digits belong: AES_128_GCM and SECRETBOX_SALSA20_POLY1305.
    private static string Exceptions(string name) => name switch
    {
        "AES128_GCM" or "AES128GCM" => "AES_128_GCM",
        "FERNET_AES128_CBC" or "FERNET_AES128CBC" => "FERNET_AES_128_CBC",
        _ => name,
    };
}
