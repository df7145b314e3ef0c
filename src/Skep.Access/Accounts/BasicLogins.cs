using System.Security.Cryptography;
using System.Text;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>
/// Checks credentials that come with every request, as in HTTP Basic. A correct password is cached as a keyed hash until it changes, so
/// only the first request pays for PBKDF2. Roles are read on every request.
/// </summary>
/// <param name="store">Holds the users.</param>
/// <param name="passwords">Checks passwords, and slows down guessing.</param>
public sealed class BasicLogins(ClusterStore store, Passwords passwords)
{
    private const int MaxRemembered = 10_000;

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes);
    private readonly Lock _gate = new();

    // Checks that have passed or are in progress: concurrent requests share one.
    private readonly Dictionary<string, Task> _checks = new(StringComparer.Ordinal);

    /// <summary>The user with this name and password.</summary>
    /// <exception cref="Grpc.Core.RpcException">They are wrong, or too many logins have failed or wait.</exception>
    public async Task<Person> CheckAsync(string name, string password, string address)
    {
        StoredAccount? account = store.Read(view => StoredAccounts.Find(view, name));
        string login = Convert.ToBase64String(
            HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{account?.Password?.Hash.ToBase64()}:{name}:{password}")));
        Task check;
        lock (_gate)
        {
            if (_checks.Count >= MaxRemembered)
            {
                _checks.Clear();
            }
            check = _checks[login] = _checks.GetValueOrDefault(login) ?? passwords.CheckAsync(name, password, account?.Password, address);
        }
        try
        {
            await check;
            return account!.Person;
        }
        catch (Grpc.Core.RpcException)
        {
            lock (_gate)
            {
                _checks.Remove(login);
            }
            throw;
        }
    }
}
