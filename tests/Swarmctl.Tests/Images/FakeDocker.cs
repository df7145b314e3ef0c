using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Swarmctl.Tests.Support;
using static Swarmctl.Tests.Support.FakeImages;

namespace Swarmctl.Tests.Images;

/// <summary>A docker command with one image of three layers, of which the first and the last are equal.</summary>
internal sealed class FakeDocker
{
    public static readonly byte[] Base = new Random(1).GetItems<byte>([.. Enumerable.Range(0, 256).Select(static n => (byte)n)], 700_000);
    public static readonly byte[] App = "the application"u8.ToArray();
    public static readonly string[] Layers = [DigestOf(Base), DigestOf(App), DigestOf(Base)];
    public static readonly byte[] Config = Json(new { architecture = "amd64", rootfs = new { diff_ids = Layers } });

    private readonly string _directory;

    /// <param name="layout">legacy, oci or containerd.</param>
    public FakeDocker(FakeManager manager, string layout = "legacy")
    {
        manager.Variables["PATH"] = manager.Variables["TMPDIR"] = _directory = manager.WorkingDirectory;
        File.WriteAllText(PathOf("docker"), $"""
            #!/bin/sh
            cd '{_directory}'
            echo "$*" >> calls
            case "$1 $2" in
              "image inspect") /bin/cat inspect.json ;;
              "image save") /bin/cat image.tar ;;
              *) if [ -e first-error ]; then /bin/cat first-error >&2; /bin/rm first-error; exit 1; fi; test ! -e broken ;;
            esac
            """);
        File.SetUnixFileMode(PathOf("docker"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        using var tar = new TarWriter(File.Create(PathOf("image.tar")));
        string id = DigestOf(Config);
        if (layout == "legacy")
        {
            Add("a/json", Json(new { parent = "b" }));
            Add("a/layer.tar", App);
            Add("b/json", Json(new { id = "b" }));
            tar.WriteEntry(new UstarTarEntry(TarEntryType.SymbolicLink, "b/layer.tar") { LinkName = "../c/layer.tar" });
            Add("c/json", Json(new { parent = "a" }));
            Add("c/layer.tar", Base);
            Add("config.json", Config);
            Add("manifest.json", """[{"Config":"config.json","Layers":["b/layer.tar","a/layer.tar","c/layer.tar"]}]"""u8.ToArray());
        }
        else
        {
            object lower = Blob(layout == "oci" ? Base : Gzip(Base));
            using var zstd = new ZstdSharp.Compressor();
            object[] layers = [lower, Blob(layout == "oci" ? App : zstd.Wrap(App).ToArray()), lower];
            Blob(Json(new { config = Blob(Json(new { architecture = "arm64", rootfs = new { diff_ids = Layers } })), layers }));
            byte[] manifest = Json(new { config = Blob(Config), layers });
            Blob(manifest);
            id = layout == "oci" ? id : DigestOf(manifest);
        }
        File.WriteAllBytes(PathOf("inspect.json"), Json(new[] { new { Id = id, Architecture = "amd64", RootFS = new { Layers } } }));

        void Add(string name, byte[] data) =>
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(data) });

        object Blob(byte[] data)
        {
            Add("blobs/" + DigestOf(data).Replace(':', '/'), data);
            return new { digest = DigestOf(data) };
        }
    }

    public string[] Calls => File.Exists(PathOf("calls")) ? File.ReadAllLines(PathOf("calls")) : [];

    public string PathOf(string name) => Path.Combine(_directory, name);

    private static byte[] Json(object value) => Encoding.UTF8.GetBytes(JsonSerializer.Serialize(value));

    private static byte[] Gzip(byte[] data)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(data);
        }
        return compressed.ToArray();
    }
}
