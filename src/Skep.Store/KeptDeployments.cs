using System.Globalization;
using System.IO.Compression;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.V1;

namespace Skep.Store;

/// <summary>The specs and files of each stack's last deployments. Both the control plane and authorization read them.</summary>
public static class KeptDeployments
{
    /// <summary>How many deployments a stack keeps.</summary>
    public const int MaxKept = 10;

    /// <summary>The maximum size of one, compressed.</summary>
    public const int MaxBytes = 512 * 1024;

    private static readonly StoredKind<BytesValue> Stored = new("skep.deployment-source.v1", BytesValue.Parser);

    /// <summary>A deployment among the stack's last ones; null if it was not kept.</summary>
    public static KeptDeployment? Find(IStoreView view, string stack, ulong number)
    {
        string stackKey = SharedKinds.KeyOfStack(stack);
        if (!IsRecent(number, SharedKinds.Deployments.Find(view, stackKey)) || Stored.Find(view, KeyOf(stackKey, number)) is not { } stored)
        {
            return null;
        }
        using var content = new BrotliStream(new MemoryStream(stored.Value.ToByteArray()), CompressionMode.Decompress);
        return KeptDeployment.Parser.ParseFrom(content);
    }

    /// <summary>
    /// The stored form; null if it exceeds <see cref="MaxBytes"/>. Configs are in both the spec and the files, but count once.
    /// </summary>
    public static ByteString? TryCompress(KeptDeployment deployment)
    {
        const int Quality = 4, WindowBits = 23;
        byte[] compressed = new byte[MaxBytes];
        bool fits = BrotliEncoder.TryCompress(deployment.ToByteArray(), compressed, out int length, Quality, WindowBits);
        return fits ? ByteString.CopyFrom(compressed, 0, length) : null;
    }

    /// <summary>
    /// Sets what a deployment keeps, before that is committed. An interrupted call may have left something at its number.
    /// </summary>
    /// <param name="compressed">Null for nothing.</param>
    public static void Set(WriteTransaction tx, StoredDeployment deployment, ByteString? compressed)
    {
        string key = KeyOf(SharedKinds.KeyOfStack(deployment.Stack), deployment.Number);
        if (compressed is null)
        {
            Stored.Remove(tx, key);
        }
        else
        {
            Stored.Put(tx, key, new() { Value = compressed });
        }
    }

    /// <summary>Removes what <see cref="Find"/> no longer returns. No deployment may be in the middle of its writes.</summary>
    public static async Task SweepAsync(ClusterStore store, CancellationToken ct)
    {
        IStoreLists all = store.CaptureLists();
        var latest = SharedKinds.Deployments.All(all).ToDictionary(static stored => stored.Key, static stored => stored.Value);
        foreach (string key in Stored.Keys(all).ToList())
        {
            string[] parts = key.Split('.');
            if (!IsRecent(ulong.Parse(parts[1], CultureInfo.InvariantCulture), latest.GetValueOrDefault(parts[0])))
            {
                await store.UpdateAsync(tx => Stored.Remove(tx, key), ct);
            }
        }
    }

    private static bool IsRecent(ulong number, StoredDeployment? latest) => number <= latest?.Number && latest.Number - number < MaxKept;

    private static string KeyOf(string stackKey, ulong number) => FormattableString.Invariant($"{stackKey}.{number}");
}
