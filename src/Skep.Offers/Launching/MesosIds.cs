using System.Text;
using Skep.Api;

namespace Skep.Offers.Launching;

/// <summary>Checks the ids that frameworks choose.</summary>
internal static class MesosIds
{
    public const int MaxBytes = 255;

    public static bool IsTooLong(string id) => Encoding.UTF8.GetByteCount(id) > MaxBytes;

    /// <summary>What is wrong with an id; null if nothing is.</summary>
    public static string? Fault(string id) =>
        id is "" or "." or ".." || IsTooLong(id) || id.Any(static c => c is '/' or '\\' || char.IsControl(c))
            ? $"'{UserText.Short(id)}' is not a valid id: expected 1 to {MaxBytes} bytes, no slashes or control characters, not . or .."
            : null;
}
