using System.Text;
using Microsoft.Extensions.Logging;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Brokers;
using Skep.Streams.Sending;

namespace Skep.Streams.Clients;

/// <summary>Authenticates the client of a connection.</summary>
/// <param name="authenticator">What all logins share.</param>
/// <param name="isNeeded">Whether a client must log in before anything else.</param>
internal sealed partial class LoginCalls(Authenticator authenticator, ClientPeer peer, bool isNeeded, ILogger logger)
{
    private readonly ClientLogin _login = new(authenticator, peer.Host, peer.IsPrivate);
    private string? _certified;

    /// <summary>The client's user; empty if it has not logged in. A user is named by the login, or else by the certificate.</summary>
    public string User => _login.User is { } user ? (authenticator.HasRemoved(user) ? "" : user)
        : (peer.Certificate.Length > 0 && authenticator.Knows(peer.Certificate) ? _certified = peer.Certificate : "");

    /// <summary>The user that the client was at its last request; null if it was none.</summary>
    public string? LastUser => _login.User ?? _certified;

    /// <summary>The SASL step in progress; null if there is none.</summary>
    public Task? InProgress { get; private set; }

    /// <summary>Whether the next frames are SASL messages without a header.</summary>
    public bool TakesBareMessages { get; private set; }

    /// <summary>Whether an API is allowed in the current login state.</summary>
    public bool Takes(short key)
    {
        bool takes = !isNeeded || key is ApiKeys.ApiVersions or ApiKeys.SaslHandshake or ApiKeys.SaslAuthenticate || User.Length > 0;
        if (!takes)
        {
            LogNobody(logger, peer.Host, peer.Certificate.Length > 0 ? $"its certificate names '{peer.Certificate}', an unknown user" : "");
        }

        return takes;
    }

    /// <summary>Handles a request that belongs to a login.</summary>
    /// <returns>Whether it is one.</returns>
    public bool Handle(PendingResponse response, ref KafkaReader reader)
    {
        InProgress = null;
        if (response.Api.Key == ApiKeys.SaslHandshake)
        {
            string mechanism = SaslHandshakeRequest.Read(ref reader, response.Version).Mechanism;
            bool isOffered = _login.Choose(mechanism);
            TakesBareMessages = isOffered && response.Version == 0;
            response.Complete(new SaslHandshakeResponse
            {
                ErrorCode = isOffered ? (short)0 : KafkaError.UnsupportedSaslMechanism,
                Mechanisms = _login.Mechanisms,
            });
            return true;
        }

        if (response.Api.Key != ApiKeys.SaslAuthenticate)
        {
            return false;
        }

        InProgress = RespondAsync(response, SaslAuthenticateRequest.Read(ref reader, response.Version).AuthBytes);
        return true;
    }

    /// <summary>Handles a message without a header.</summary>
    public void Handle(PendingResponse response, ReadOnlyMemory<byte> message) => InProgress = RespondBareAsync(response, message);

    private async Task RespondAsync(PendingResponse response, ReadOnlyMemory<byte> message)
    {
        (LoginResult result, string body) = await _login.TakeAsync(message, default);
        if (result == LoginResult.Later)
        {
            response.Connection.Close();
            return;
        }

        bool isRefused = result == LoginResult.Refused;
        using var outgoing = Outgoing.Defer();
        response.Complete(new SaslAuthenticateResponse
        {
            ErrorCode = isRefused ? KafkaError.SaslAuthenticationFailed : (short)0,
            ErrorMessage = isRefused ? body : null,
            AuthBytes = isRefused ? default : Encoding.UTF8.GetBytes(body),
        });
    }

    private async Task RespondBareAsync(PendingResponse response, ReadOnlyMemory<byte> message)
    {
        (LoginResult result, string body) = await _login.TakeAsync(message, default);
        TakesBareMessages = result == LoginResult.Continue;
        if (result is LoginResult.Refused or LoginResult.Later)
        {
            // The protocol has no way to report the error.
            response.Connection.Close();
            return;
        }

        using var outgoing = Outgoing.Defer();
        response.Complete(Encoding.UTF8.GetBytes(body));
    }

    [LoggerMessage(EventId = 2626, Level = LogLevel.Warning,
        Message = "The connection from {Host} is closed: clients must log in, or present a certificate with a user's name. {Why}")]
    private static partial void LogNobody(ILogger logger, string host, string why);
}
