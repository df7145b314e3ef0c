using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Api;

/// <summary>What a node with a data path brings to WireGuard.</summary>
/// <param name="IsUserspace">Whether it runs wireguard-go, because its kernel lacks WireGuard.</param>
public sealed record WireGuardOffer(string PublicKey, int Port, int UplinkMtu, bool IsUserspace);

/// <summary>The engine labels in which a node advertises its part in the encryption of traffic.</summary>
public static class EncryptionLabels
{
    /// <summary>A <see cref="WireGuardOffer"/>: <c>KEY PORT MTU kernel|userspace</c>.</summary>
    public const string Offer = "skep.data-path.wireguard";

    /// <summary>Why the node cannot encrypt, and how to fix it.</summary>
    public const string Unavailable = "skep.data-path.wireguard.unavailable";

    /// <summary>The settings that the node has applied: <c>PHASE STEP</c>.</summary>
    public const string Applied = "skep.data-path.encryption";

    private const int KeyBytes = 32;

    // By the numbers of the phases.
    private static readonly string[] PhaseNames = ["off", "prepare", "send", "require"];

    public static string Format(WireGuardOffer offer) =>
        $"{offer.PublicKey} {offer.Port} {offer.UplinkMtu} {(offer.IsUserspace ? "userspace" : "kernel")}";

    public static string Format(EncryptionPhase phase, ulong step) => $"{PhaseNames[(int)phase]} {step}";

    /// <summary>Null if the node has none, or an invalid one.</summary>
    public static WireGuardOffer? OfferOf(Node node) =>
        DataPathLabels.ValueOf(node, Offer).Split(' ') is [var key, var portText, var mtuText, var kind, ..] && IsKey(key)
        && ushort.TryParse(portText, CultureInfo.InvariantCulture, out ushort port) && port > 0
        && int.TryParse(mtuText, CultureInfo.InvariantCulture, out int mtu) && mtu > 0
            ? new(key, port, mtu, kind == "userspace")
            : null;

    /// <summary>Step 0 for a node that has never received any settings.</summary>
    public static (EncryptionPhase Phase, ulong Step) AppliedBy(Node node) =>
        DataPathLabels.ValueOf(node, Applied) is { Length: > 0 } text && text.Split(' ') is [var name, var stepText, ..]
        && Array.IndexOf(PhaseNames, name) is >= 0 and var phase && ulong.TryParse(stepText, CultureInfo.InvariantCulture, out ulong step)
            ? ((EncryptionPhase)phase, step)
            : (EncryptionPhase.Off, 0);

    /// <summary>Whether a node has no way to send to the others, because it must encrypt and cannot.</summary>
    public static bool IsCutOff(Node node) => AppliedBy(node).Phase >= EncryptionPhase.Send && OfferOf(node) is null;

    /// <summary>Whether a text is a key exactly as <c>wg</c> prints it, so that equal keys are equal texts.</summary>
    public static bool IsKey(string text)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        return Convert.TryFromBase64String(text, key, out int length) && length == KeyBytes && Convert.ToBase64String(key) == text;
    }
}
