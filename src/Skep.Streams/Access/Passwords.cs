using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Skep.V1;

namespace Skep.Streams.Access;

/// <summary>
/// Verifies the passwords of a broker's clients. Hashing takes a few milliseconds, so only one runs at a time. A correct password is cached
/// under a fast hash until it changes, because thousands of clients may reconnect together.
/// </summary>
/// <param name="state">The cluster's users.</param>
internal sealed class Passwords(Func<AccessState> state) : IDisposable
{
    private const int MaxWaiting = 1000;

    private readonly byte[] _secret = RandomNumberGenerator.GetBytes(32);
    private readonly ConcurrentDictionary<string, (PasswordProof Proof, byte[] Hash)> _verified = [];
    private readonly SemaphoreSlim _one = new(1);
    private int _waiting;

    /// <summary>The stored credential of a user; a fake one for an unknown user.</summary>
    public PasswordProof ProofOf(string user, int mechanism)
    {
        if (state().Users.TryGetValue(user, out User? known) && known.Proofs.FirstOrDefault(p => p.Mechanism == mechanism) is { } proof)
        {
            return proof;
        }

        // The same salt each time, as for a real user.
        byte[] salt = HMACSHA256.HashData(_secret, Encoding.UTF8.GetBytes(user))[..24];
        return new PasswordProof
        {
            Mechanism = mechanism,
            Iterations = Scram.Iterations,
            Salt = ByteString.CopyFrom(salt),
            StoredKey = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(32)),
            ServerKey = ByteString.CopyFrom(salt),
        };
    }

    /// <summary>Whether a password is the user's; null if too many checks are queued.</summary>
    public async Task<bool?> VerifyAsync(string user, string password, CancellationToken ct)
    {
        PasswordProof proof = state().Users.TryGetValue(user, out User? known) && known.Proofs is [var first, ..] ? first
            : ProofOf(user, mechanism: 1);
        byte[] hash = HMACSHA256.HashData(_secret, Encoding.UTF8.GetBytes(password));
        if (_verified.TryGetValue(user, out (PasswordProof Proof, byte[] Hash) verified) && verified.Proof.Equals(proof))
        {
            return CryptographicOperations.FixedTimeEquals(verified.Hash, hash);
        }

        if (Interlocked.Increment(ref _waiting) > MaxWaiting)
        {
            Interlocked.Decrement(ref _waiting);
            return null;
        }

        try
        {
            await _one.WaitAsync(ct);
            try
            {
                if (!await Task.Run(() => Scram.Matches(proof, password), ct))
                {
                    return false;
                }

                _verified[user] = (proof, hash);
                return true;
            }
            finally
            {
                _one.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    public void Dispose() => _one.Dispose();
}
