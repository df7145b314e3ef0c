using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Skep.V1;
using ZstdSharp;

namespace Skep.Manager.Tests.Images;

internal sealed record TestBlob(byte[] Content)
{
    public string Digest => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(Content));

    public static TestBlob Of(string text) => new(Encoding.UTF8.GetBytes(text));

    /// <summary>Content that does not compress.</summary>
    public static TestBlob Noise(int bytes)
    {
        byte[] content = new byte[bytes];
        new Random(bytes).NextBytes(content);
        return new(content);
    }

    public ByteString Compressed()
    {
        using var zstd = new Compressor();
        return ByteString.CopyFrom(zstd.Wrap(Content));
    }

    public BlobUpload Upload(PushImageRequest image) =>
        new() { Image = image, Digest = Digest, SizeBytes = Content.Length, Data = Compressed() };
}

internal sealed record TestImage(TestBlob Config, TestBlob[] Layers)
{
    public string Digest => Config.Digest;

    public TestBlob[] Blobs => [.. Layers, Config];

    public static TestImage Of(params string[] layers) => Of([.. layers.Select(TestBlob.Of)]);

    public static TestImage Of(TestBlob[] layers) => new(
        TestBlob.Of($$$"""
            {"os":"linux","architecture":"amd64","rootfs":{"diff_ids":[{{{DiffIds(layers)}}}]}}
            """),
        layers);

    /// <param name="team">The label of the name, and of the caller's role; null for a cluster-wide role.</param>
    public PushImageRequest As(string name, string? team = null)
    {
        var request = new PushImageRequest { Name = name, Digest = Digest, LayerDigests = { Layers.Select(static l => l.Digest) } };
        if (team is not null)
        {
            request.Labels["team"] = team;
            request.AnyLabel.Add($"team={team}");
        }
        return request;
    }

    private static string DiffIds(TestBlob[] layers) => string.Join(',', layers.Select(static l => $"\"{l.Digest}\""));
}
