using System.Text;
using Skep.Api;
using Skep.Linux;
using Skep.Networking.Kernel;

namespace Skep.Networking.Encryption;

internal sealed class KeyPair(string privateKey, string publicKey)
{
    public string Private => privateKey;

    public string Public => publicKey;
}

/// <summary>
/// The node's key, and during a rotation its successor. The node advertises the successor, and installs it when the endpoint table has it,
/// so that its peers change at the same time. All methods throw <see cref="IOException"/>.
/// </summary>
internal sealed class WireGuardKeys
{
    private readonly string _path;
    private volatile KeyPair _current;
    private volatile KeyPair? _next;

    private WireGuardKeys(string path, KeyPair current, KeyPair? next) => (_path, _current, _next) = (path, current, next);

    public KeyPair Current => _current;

    public string Advertised => (_next ?? _current).Public;

    /// <summary>Reads the keys, and creates the first.</summary>
    public static async Task<WireGuardKeys> OpenAsync(string directory)
    {
        WholeFile.MakeOwnerOnlyDirectory(directory);
        string path = Path.Combine(directory, "wireguard.key");
        return new(path, await ReadAsync(path) ?? await CreateAsync(path), await ReadAsync(NextOf(path)));
    }

    /// <summary>Follows the node's own entry in the endpoint table.</summary>
    public async Task FollowAsync(V1.WireGuardPeer own)
    {
        if (_next is { } next && own.PublicKey == next.Public)
        {
            File.Move(NextOf(_path), _path, overwrite: true);
            (_current, _next) = (next, null);
        }
        if (own.RetiredKey == Advertised)
        {
            _next = await CreateAsync(NextOf(_path));
        }
    }

    private static string NextOf(string path) => path + ".next";

    // A corrupt key is replaced: the peers get the new one from the managers.
    private static async Task<KeyPair?> ReadAsync(string path) =>
        File.Exists(path) && (await File.ReadAllTextAsync(path)).Trim() is var key && EncryptionLabels.IsKey(key)
            ? await PairOfAsync(key)
            : null;

    private static async Task<KeyPair> CreateAsync(string path)
    {
        string key = (await Command.RunAsync("wg", ["genkey"])).Trim();
        WholeFile.Write(path, Encoding.ASCII.GetBytes(key + "\n"));
        return await PairOfAsync(key);
    }

    private static async Task<KeyPair> PairOfAsync(string key) => new(key, (await Command.RunAsync("wg", ["pubkey"], key)).Trim());
}
