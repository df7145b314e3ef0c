using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Skep.Router.Monitoring;
using Skep.Router.Requests;
using Skep.V1;

namespace Skep.Router.Middlewares;

[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never used holds no resource.")]
internal sealed class BasicAuth : IMiddleware
{
    public const int MaxPendingChecks = 8;

    private const string Scheme = "Basic ";
    private const int MaxCredentialBytes = 512;

    private static readonly byte[] DigestKey = RandomNumberGenerator.GetBytes(32);

    // One check at a time joins the router's queue, so that wrong passwords for this route delay other routes by only one check.
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<string, User> _users = [];
    private readonly Dictionary<string, Task<bool>> _pendingByDigest = [];
    private readonly PasswordChecks _checks;
    private readonly RouterMetrics _metrics;
    private readonly string _challenge;
    private readonly string? _userHeader;
    private readonly bool _removesHeader;

    public BasicAuth(HttpMiddleware.Types.BasicAuth spec, PasswordChecks checks, RouterMetrics metrics)
    {
        (_checks, _metrics, _removesHeader) = (checks, metrics, spec.RemovesHeader);
        string realm = HeaderText.ConfiguredValue(spec.Realm.Length == 0 ? "skep" : spec.Realm);
        _challenge = $"Basic realm=\"{realm.Replace(@"\", @"\\").Replace("\"", "\\\"")}\"";
        _userHeader = spec.UserHeader.Length == 0 || HeaderText.IsFraming(spec.UserHeader)
            ? null
            : HeaderText.ConfiguredName(spec.UserHeader);
        foreach (string line in spec.Users)
        {
            if (line.Split(':') is not [{ Length: > 0 } name, string hash])
            {
                throw new FormatException("a user of its basic authentication is invalid; expected NAME:HASH, as htpasswd writes it");
            }
            var user = new User(HeaderText.ConfiguredValue(name), PasswordHash.Parse(hash));
            _users[user.Name] = user;
        }
    }

    public async ValueTask RunAsync(Exchange exchange)
    {
        if (_users.Count == 0 || Credentials(exchange.Http.Request) is not { } credentials)
        {
            Challenge(exchange);
            return;
        }
        int colon = Array.IndexOf(credentials, (byte)':');
        User? user = _users.GetValueOrDefault(Encoding.Latin1.GetString(credentials, 0, colon));
        byte[] digest = HMACSHA256.HashData(DigestKey, credentials);
        if (!CryptographicOperations.FixedTimeEquals(user?.AcceptedDigest, digest))
        {
            if (Check(user, credentials[(colon + 1)..], digest) is not { } check)
            {
                _metrics.Refused(Refusal.PasswordChecks);
                exchange.Http.Response.Headers.RetryAfter = "1";
                exchange.Respond(StatusCodes.Status429TooManyRequests, "Too many login attempts. Try again shortly.");
                return;
            }
            if (!await check)
            {
                Challenge(exchange);
                return;
            }
        }
        if (_removesHeader)
        {
            exchange.RequestEdits.Add(new HeaderEdit("Authorization", ""));
        }
        if (_userHeader is not null)
        {
            exchange.RequestEdits.Add(new HeaderEdit(_userHeader, user!.Name));
        }
    }

    // NAME:PASSWORD, or null.
    private static byte[]? Credentials(HttpRequest request)
    {
        Span<byte> bytes = stackalloc byte[MaxCredentialBytes];
        return request.Headers.Authorization is [{ } header] && header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            && Convert.TryFromBase64Chars(header.AsSpan(Scheme.Length), bytes, out int length) && bytes[..length].Contains((byte)':')
            ? bytes[..length].ToArray()
            : null;
    }

    private void Challenge(Exchange exchange)
    {
        exchange.Http.Response.Headers.WWWAuthenticate = _challenge;
        exchange.Respond(StatusCodes.Status401Unauthorized, "Authentication is required.");
    }

    // Concurrent requests with equal credentials share one check. Returns null if too many others are pending.
    private Task<bool>? Check(User? user, byte[] password, byte[] digest)
    {
        string key = Convert.ToHexString(digest);
        lock (_pendingByDigest)
        {
            if (!_pendingByDigest.TryGetValue(key, out Task<bool>? check) && _pendingByDigest.Count < MaxPendingChecks)
            {
                _pendingByDigest[key] = check = Task.Run(CheckAsync);
            }
            return check;
        }

        async Task<bool> CheckAsync()
        {
            await _turn.WaitAsync();
            try
            {
                // An unknown name costs as much as a known one, so that timing does not reveal the names.
                PasswordHash hash = (user ?? _users.Values.First()).Hash;
                bool isAccepted = await _checks.RunAsync(() => hash.Matches(password) && user is not null);
                if (isAccepted)
                {
                    user!.AcceptedDigest = digest;
                }
                return isAccepted;
            }
            finally
            {
                _turn.Release();
                lock (_pendingByDigest)
                {
                    _pendingByDigest.Remove(key);
                }
            }
        }
    }

    private sealed record User(string Name, PasswordHash Hash)
    {
        /// <summary>A keyed digest of the credentials that last passed the slow hash.</summary>
        public byte[]? AcceptedDigest { get; set; }
    }
}
