using System.Security.Cryptography;
using System.Text;
using Skep.Api;

namespace Skep.Streams.Access;

/// <summary>The outcome of one SASL message.</summary>
internal enum LoginResult
{
    /// <summary>The client must send another message.</summary>
    Continue,

    /// <summary>The client has logged in.</summary>
    Done,

    /// <summary>The login is rejected. Clients report the error and do not retry.</summary>
    Refused,

    /// <summary>The login cannot be tried now. The connection is closed, so that the client retries.</summary>
    Later,
}

/// <summary>The SASL login of one connection.</summary>
/// <param name="authenticator">What the logins of all connections share.</param>
/// <param name="isPrivate">Whether the connection is encrypted or local. Only then may a password be sent.</param>
internal sealed class ClientLogin(Authenticator authenticator, string host, bool isPrivate)
{
    private const string Plain = "PLAIN";
    private const string Wrong = "the user or the password is wrong";

    private string? _mechanism;
    private ScramExchange? _exchange;

    /// <summary>The user that has logged in; null if none has.</summary>
    public string? User { get; private set; }

    /// <summary>The mechanisms that a client may choose from.</summary>
    public string[] Mechanisms => [.. isPrivate ? [Plain] : (string[])[], .. Scram.Mechanisms.Values.Select(static m => m.Name)];

    /// <summary>Begins a login.</summary>
    /// <returns>Whether the mechanism is offered.</returns>
    public bool Choose(string mechanism)
    {
        (_mechanism, _exchange) = (Mechanisms.FirstOrDefault(m => m == mechanism), null);
        return _mechanism is not null;
    }

    /// <summary>Handles a message of the chosen mechanism.</summary>
    /// <returns>The result, and the message for the client.</returns>
    public async Task<(LoginResult Result, string Message)> TakeAsync(ReadOnlyMemory<byte> message, CancellationToken ct)
    {
        if (_mechanism is null)
        {
            return (LoginResult.Refused, "expected a SaslHandshake request first");
        }

        string text = Encoding.UTF8.GetString(message.Span);
        (LoginResult Result, string Message) taken;
        string user = "";
        try
        {
            (taken, user) = _mechanism == Plain ? await TakePlainAsync(text, ct)
                : await TakeScramAsync(text);
        }
        catch (FormatException e)
        {
            taken = (LoginResult.Refused, $"invalid {_mechanism} message: {e.Message}");
        }

        if (taken.Result == LoginResult.Done)
        {
            (User, _mechanism) = (user, null);
            authenticator.Succeed(user, host);
        }
        else if (taken.Result != LoginResult.Continue)
        {
            _mechanism = null;
            await authenticator.FailAsync(user, host, taken.Message, isGuess: taken.Message == Wrong, ct);
        }

        return taken;
    }

    // The authorization id (usually empty), the user and the password, separated by NUL.
    private async Task<((LoginResult Result, string Message) Taken, string User)> TakePlainAsync(string text, CancellationToken ct)
    {
        if (text.Split('\0') is not [var behalf, var user, var password])
        {
            throw new FormatException("expected a user and a password");
        }

        if (behalf.Length > 0 && behalf != user)
        {
            return ((LoginResult.Refused, $"{user} cannot act on behalf of {behalf}"), user);
        }

        if (await authenticator.WhyNotAsync(user, host) is { } later)
        {
            return ((LoginResult.Later, later), user);
        }

        bool? isRight = password.Length <= UserNames.MaxPasswordLength
            ? await authenticator.Passwords.VerifyAsync(user, password, ct) : false;
        return (isRight switch
        {
            null => (LoginResult.Later, "too many logins are in progress"),
            true when authenticator.Knows(user) => (LoginResult.Done, ""),
            _ => (LoginResult.Refused, Wrong),
        }, user);
    }

    private async Task<((LoginResult Result, string Message) Taken, string User)> TakeScramAsync(string text)
    {
        int mechanism = Scram.Mechanisms.First(m => m.Value.Name == _mechanism).Key;
        bool isFirst = _exchange is null;
        _exchange ??= new ScramExchange(mechanism, Convert.ToBase64String(RandomNumberGenerator.GetBytes(18)));
        if (isFirst)
        {
            string user = _exchange.Begin(text);
            return (await authenticator.WhyNotAsync(user, host) is { } later ? (LoginResult.Later, later)
                : (LoginResult.Continue, _exchange.Challenge(authenticator.Passwords.ProofOf(user, mechanism))), user);
        }

        string? response = _exchange.End(text);
        return (response is not null && authenticator.Knows(_exchange.User) ? (LoginResult.Done, response) : (LoginResult.Refused, Wrong),
            _exchange.User);
    }
}
