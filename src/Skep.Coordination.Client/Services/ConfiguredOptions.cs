using System.Globalization;
using System.Net.Security;
using System.Text;
using Microsoft.Extensions.Configuration;

namespace Skep.Coordination.Client.Services;

/// <summary>
/// Reads options from an application's configuration, key by key, because the configuration binder does not work in programs compiled ahead
/// of time.
/// </summary>
internal static class ConfiguredOptions
{
    /// <exception cref="FormatException">A key is missing or unknown, or has an invalid value; the message names it.</exception>
    public static CoordinationClientOptions Read(IConfiguration section)
    {
        string where = section is IConfigurationSection { Path: { Length: > 0 } path } ? path + ":" : "";
        string connectString = section["ConnectString"]
            ?? throw new FormatException($"the configuration has no {where}ConnectString; expected host:port,host:port/chroot");
        CoordinationClientOptions options = CoordinationClientOptions.Parse(connectString) with { RenewSession = true };
        foreach (IConfigurationSection setting in section.GetChildren())
        {
            options = setting.Key.ToUpperInvariant() switch
            {
                "CONNECTSTRING" => options,
                "SESSIONTIMEOUTMS" => options with { SessionTimeoutMs = Number(setting) },
                "MAXOUTSTANDINGREQUESTS" => options with { MaxOutstandingRequests = Number(setting) },
                "MAXFRAMEBYTES" => options with { MaxFrameBytes = Number(setting) },
                "READONLYALLOWED" => options with { ReadOnlyAllowed = Flag(setting) },
                "RETRYREADS" => options with { RetryReads = Flag(setting) },
                "RENEWSESSION" => options with { RenewSession = Flag(setting) },
                "TLS" => options with { Tls = Flag(setting) ? new SslClientAuthenticationOptions() : null },
                "AUTH" => options with { Auth = [.. setting.GetChildren().Select(Identity)] },
                _ => throw new FormatException(
                    $"the configuration has the unknown key {setting.Path}; the client knows ConnectString, SessionTimeoutMs, "
                    + "MaxOutstandingRequests, MaxFrameBytes, ReadOnlyAllowed, RetryReads, RenewSession, Tls and Auth"),
            };
        }
        return options;
    }

    private static int Number(IConfigurationSection setting) =>
        int.TryParse(setting.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
            : throw new FormatException($"{setting.Path} is '{setting.Value}'; expected a positive integer");

    private static bool Flag(IConfigurationSection setting) =>
        bool.TryParse(setting.Value, out bool flag)
            ? flag
            : throw new FormatException($"{setting.Path} is '{setting.Value}'; expected true or false");

    // The message does not show the value, because it may contain a password.
    private static AuthInfo Identity(IConfigurationSection setting) => setting.Value?.Split(':', 2) is [{ Length: > 0 } scheme, var proof]
        ? new AuthInfo(scheme, Encoding.UTF8.GetBytes(proof))
        : throw new FormatException($"{setting.Path} is not valid; expected scheme:credentials, for instance digest:name:password");
}
