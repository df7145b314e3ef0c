using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Skep.Api;
using Skep.Specs.Notations;

namespace Skep.Specs.Routes;

/// <summary>One label of a router, service or middleware. The conversions throw <see cref="TraefikLabelException"/>.</summary>
/// <param name="Key">The label's key.</param>
/// <param name="Spelling">The part of the key after the object's name.</param>
/// <param name="Value">The label's value.</param>
internal sealed record TraefikOption(string Key, string Spelling, string Value)
{
    public const string ExpectedNetwork = "expected an IP address, or a network such as 192.0.2.0/24";

    private const int MaxNetworks = 1000;
    private const int MaxShownKey = 160;

    /// <summary><see cref="Spelling"/> in lower case.</summary>
    public string Path { get; } = Spelling.ToLowerInvariant();

    /// <summary>The start of a message about the label.</summary>
    public string Subject => $"label {Printable(Key)}";

    /// <summary>A key or name that is safe to show.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxShownKey).Select(static c => c is >= ' ' and <= '~' ? c : '?'));

    /// <summary>A value that is safe to show.</summary>
    public static string Quote(string text) => UserText.Quote(UserText.Short(text));

    public static bool? BooleanOf(string text) => text.Trim().ToUpperInvariant() switch
    {
        "1" or "T" or "TRUE" => true,
        "0" or "F" or "FALSE" => false,
        _ => null,
    };

    /// <summary>An address or network in CIDR notation; null if the text is neither.</summary>
    public static string? NetworkOf(string text)
    {
        // .NET also accepts 10.1 and 010.0.0.1, and reads them in ways that would surprise.
        string written = text.Split('/')[0];
        if (!IPAddress.TryParse(written, out IPAddress? address) || written.Contains('%')
            || (address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != written))
        {
            return null;
        }
        string whole = text.Contains('/') ? text : $"{text}/{address.GetAddressBytes().Length * 8}";
        return IPNetwork.TryParse(whole, out IPNetwork network) ? network.ToString() : null;
    }

    /// <summary>Whether this is the option with that path, or one below it.</summary>
    public bool IsIn(string path) =>
        Path.StartsWith(path, StringComparison.Ordinal) && (Path.Length == path.Length || Path[path.Length] is '.' or '[');

    public string[] AsList() => Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public bool AsBoolean() => BooleanOf(Value) ?? throw Invalid("expected true or false");

    public long AsInteger() => long.TryParse(Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
        ? number
        : throw Invalid("expected a whole number");

    public uint AsInteger(uint min, uint max) =>
        AsInteger() is var number && number >= min && number <= max
            ? (uint)number
            : throw Invalid($"expected a number from {min} to {max}");

    public string[] AsNetworks() => AsList() is { Length: <= MaxNetworks } list
        ? Array.ConvertAll(list, text => NetworkOf(text) ?? throw Error($"it has {Quote(text)}: {ExpectedNetwork}"))
        : throw Error($"expected at most {MaxNetworks} networks");

    public uint AsPort() => RouteEntry.PortOf(Value) ?? throw Invalid("expected a port from 1 to 65535");

    /// <summary>An error that shows the value.</summary>
    public TraefikLabelException Invalid(string reason) => new($"{Subject} is {Quote(Value)}: {reason}");

    /// <summary>An error that does not show the value, which may be a credential.</summary>
    public TraefikLabelException Error(string reason) => new($"{Subject}: {reason}");

    public TraefikLabelException Unsupported(string fix = "remove it if the service is safe without it") =>
        new($"{Subject} is not supported: {fix}");
}
