using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>
/// Hashes and checks passwords. One is hashed at a time, on a thread of its own, and few may wait: a storm of logins takes one core at
/// most, and no thread that consensus needs.
/// </summary>
/// <param name="logger">Hears of wrong passwords.</param>
/// <param name="iterations">The rounds of PBKDF2 for new passwords.</param>
public sealed class Passwords(TimeProvider time, ILogger<Passwords> logger, int iterations = 600_000) : IDisposable
{
    private const int MaxWaiting = 32;
    private const int MaxWaitingPerAddress = 4;
    private const int SaltBytes = 16;

    private readonly long _start = time.GetTimestamp();
    private readonly SemaphoreSlim _one = new(1);
    private readonly Lock _gate = new();
    private readonly LoginLimit _limit = new();
    private readonly List<string> _waitingAddresses = [];

    private TimeSpan Now => time.GetElapsedTime(_start);

    public void Dispose() => _one.Dispose();

    internal async Task<PasswordHash> HashAsync(string password)
    {
        PasswordHash made = Salted();
        made.Hash = ByteString.CopyFrom(await DeriveAsync(password, made));
        return made;
    }

    /// <summary>
    /// Returns if the password is correct. An unknown user takes just as long, so that timing does not reveal which names exist.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">It is wrong, or too many logins have failed or wait.</exception>
    internal async Task CheckAsync(string name, string password, PasswordHash? stored, string address)
    {
        string user = LogText.Printable(name).ToLowerInvariant();
        Admit(user, address);
        bool isRight = false;
        try
        {
            PasswordHash expected = stored ?? Salted();
            byte[] given = await DeriveAsync(password, expected);
            isRight = stored is not null && CryptographicOperations.FixedTimeEquals(given, expected.Hash.Span);
        }
        finally
        {
            Leave(user, address, isRight);
        }
        if (!isRight)
        {
            logger.WrongPassword(user, address);
            throw Refusal.NotLoggedIn("the name or the password is wrong");
        }
    }

    private void Admit(string user, string address)
    {
        lock (_gate)
        {
            if (_limit.Wait(address, user, Now) is { Ticks: > 0 } wait)
            {
                throw Refusal.TooMuch($"too many failed logins: try again in {Math.Ceiling(wait.TotalSeconds)} s");
            }
            if (_waitingAddresses.Count >= MaxWaiting || _waitingAddresses.Count(a => a == address) >= MaxWaitingPerAddress)
            {
                throw Refusal.TooMuch("too many logins are in progress: try again shortly");
            }
            _waitingAddresses.Add(address);
        }
    }

    private void Leave(string user, string address, bool isRight)
    {
        lock (_gate)
        {
            _waitingAddresses.Remove(address);
            if (isRight)
            {
                _limit.Succeed(address, user);
            }
            else
            {
                _limit.Fail(address, user, Now);
            }
        }
    }

    private PasswordHash Salted() =>
        new() { Iterations = iterations, Salt = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(SaltBytes)) };

    private async Task<byte[]> DeriveAsync(string password, PasswordHash how)
    {
        await _one.WaitAsync();
        try
        {
            return await Task.Factory.StartNew(
                () => Rfc2898DeriveBytes.Pbkdf2(
                    Encoding.UTF8.GetBytes(password), how.Salt.Span, how.Iterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        }
        finally
        {
            _one.Release();
        }
    }
}
