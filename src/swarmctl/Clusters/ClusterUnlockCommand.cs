using System.CommandLine;
using System.Text;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Clusters;

/// <summary>
/// <c>cluster unlock</c>: sends a locked manager its key. The key is never an argument, because every user can see other processes'
/// arguments.
/// </summary>
internal static class ClusterUnlockCommand
{
    private const int MaxBytes = 4096;
    private static readonly Option<string> KeyFile = CommonFlags.Text(
        "--key-file",
        "Read the key from this file (default: prompt for it, or read STDIN if that is not a terminal)");

    public static Command Make() => CommandFactory.Make("unlock", "Unlock a locked manager", RunAsync, KeyFile);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        // The key is for one manager, usually this machine's.
        if (s.Connection.Address.IsSavedChoice)
        {
            throw new UserException($"the current context is {s.Connection.Socket}: specify the manager with --context, such as default");
        }
        string key = await KeyAsync(s, ct);
        if (key.Length == 0)
        {
            throw new UserException(
                "no key was given: expected SWMKEY-1-…; run `swarmctl cluster unlock-key default` on another manager to get it");
        }
        try
        {
            await new Unlocking.UnlockingClient(s.Connection.Invoker).UnlockAsync(new() { Key = key }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("this manager is not locked");
        }
        s.Output.WriteLine("The manager is unlocked and starting");
    }

    private static async Task<string> KeyAsync(Session s, CancellationToken ct)
    {
        if (!s.Has(KeyFile))
        {
            return (s.Around.AskSecret("Unlock key: ")
                ?? Encoding.UTF8.GetString(await s.Around.ReadInputAsync(from => ReadAsync(from, ct)))).Trim();
        }
        string path = s.Flags.GetValue(KeyFile)!;
        try
        {
            await using FileStream from = File.OpenRead(path);
            return Encoding.UTF8.GetString(await ReadAsync(from, ct)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"invalid argument \"{path}\" for {KeyFile.Name}: {e.Message}");
        }
    }

    private static async Task<byte[]> ReadAsync(Stream from, CancellationToken ct)
    {
        byte[] bytes = new byte[MaxBytes + 1];
        int size = await from.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        return size <= MaxBytes ? bytes[..size] : throw new UserException($"this is not an unlock key: it is larger than {MaxBytes} bytes");
    }
}
