using System.CommandLine;
using Swarmctl.Connection;

namespace Swarmctl.Flags;

/// <summary>The content of a new secret or config: the bytes of a file, or of standard input.</summary>
internal static class DataFlag
{
    // More than the manager accepts for a secret or a config, so reading more is useless.
    private const int MaxBytes = 2 * 1024 * 1024;

    public static async Task<byte[]> ReadAsync(Session s, Option<string> file, CancellationToken ct)
    {
        if (!s.Has(file))
        {
            return await s.Around.ReadInputAsync(from => ReadAsync(from, ct));
        }
        string path = s.Flags.GetValue(file)!;
        try
        {
            await using FileStream from = File.OpenRead(path);
            return await ReadAsync(from, ct);
        }
        catch (IOException e)
        {
            throw new UserException($"invalid argument \"{path}\" for {file.Name}: {e.Message}");
        }
    }

    private static async Task<byte[]> ReadAsync(Stream from, CancellationToken ct)
    {
        using var bytes = new MemoryStream();
        byte[] buffer = new byte[64 * 1024];
        for (int n; (n = await from.ReadAsync(buffer, ct)) > 0;)
        {
            bytes.Write(buffer, 0, n);
            if (bytes.Length > MaxBytes)
            {
                throw new UserException($"the data exceeds {MaxBytes} bytes, more than the limit for secrets and configs");
            }
        }
        return bytes.ToArray();
    }
}
