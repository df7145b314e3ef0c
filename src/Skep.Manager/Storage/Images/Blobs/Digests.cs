using System.Buffers;
using Skep.Api;

namespace Skep.Manager.Images;

/// <summary>The notation of digests: <c>sha256:</c> and 64 lower-case hex digits.</summary>
internal static class Digests
{
    public const string Prefix = "sha256:";

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    public static bool IsValid(string digest) => digest.Length == Prefix.Length + 64
        && digest.StartsWith(Prefix, StringComparison.Ordinal) && !digest.AsSpan(Prefix.Length).ContainsAnyExcept(HexDigits);

    /// <summary>The hex digits, which are safe as a file name. Throws for an invalid digest.</summary>
    public static string HexOf(string digest) => Checked(digest)[Prefix.Length..];

    public static string Checked(string digest) => IsValid(digest) ? digest : throw Refusal.Invalid(
        $"invalid digest {UserText.Quote(UserText.Short(digest))}: expected {Prefix} and 64 lower-case hex digits");
}
