using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Skep.Agent.Executors;
using Skep.Agent.Executors.Docker;
using Skep.TestEngine;
using Skep.V1;

namespace Skep.Agent.Tests.Executors.Docker;

[Needs(Need.Docker)]
public sealed class Images_of_the_cluster(EngineFixture fixture)
{
    [Fact]
    public async Task Are_loaded_from_an_intact_copy_and_only_with_their_new_layers()
    {
        await using Manager empty = await Manager.StartAsync(), corrupt = await Manager.StartAsync(), good = await Manager.StartAsync();
        await using var run = new DockerRun(await fixture.GetAsync(), sources: [empty.Source, corrupt.Source, good.Source]);
        byte[] shell = Tar(ImageTar.Busybox), first = Layer("one"), second = Layer("two");
        string image = good.Add(shell, first);
        corrupt.Add(shell, first);
        corrupt.Blobs[DigestOf(first)] = Layer("bad");

        Assert.Equal("one", await run.OutputOfAsync(Reading(image)));
        Assert.Equal((2, 0), run.Executor.ImageFailures);

        good.Fetched.Clear();
        Assert.Equal("one", await run.OutputOfAsync(Reading(image)));
        Assert.Empty(good.Fetched);

        Assert.Equal("two", await run.OutputOfAsync(Reading(good.Add(shell, second))));
        Assert.Equal([DigestOf(second)], good.Fetched.Skip(1));
    }

    [Fact]
    public async Task Wait_with_the_reason_while_the_only_copy_is_corrupt()
    {
        await using Manager manager = await Manager.StartAsync();
        await using var run = new DockerRun(await fixture.GetAsync(), sources: [manager.Source]);
        byte[] layer = Layer("three");
        string image = manager.Add(Tar(ImageTar.Busybox), layer);
        manager.Blobs[DigestOf(layer)] = Layer("wrong");

        TaskTemporaryException e = await Assert.ThrowsAsync<TaskTemporaryException>(() => run.OutputOfAsync(Reading(image)));
        Assert.Matches("^waiting for the cluster's image app:1: .*does not match the digest$", e.Message);

        manager.Blobs[DigestOf(layer)] = layer;
        Assert.Equal("three", await run.OutputOfAsync(Reading(image)));
    }

    private static SwarmTask Reading(string image) => DockerRun.NewTask(task => task.Spec.Container.Image = image, "/bin/cat", "/text");

    private static string DigestOf(byte[] blob) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(blob));

    private static byte[] Layer(string text) => Tar(stream =>
    {
        using var writer = new TarWriter(stream, leaveOpen: true);
        var content = new MemoryStream(ByteString.CopyFromUtf8(text).ToByteArray());
        writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, "text") { DataStream = content });
    });

    private static byte[] Tar(Action<Stream> write)
    {
        using var tar = new MemoryStream();
        write(tar);
        return tar.ToArray();
    }

    private sealed class Manager : ImageBlobs.ImageBlobsBase, IAsyncDisposable
    {
        private WebApplication _server = null!;

        public Dictionary<string, byte[]> Blobs { get; } = [];

        public ConcurrentQueue<string> Fetched { get; } = [];

        public ImageSource Source => new(_server.Urls.Single(), () => GrpcChannel.ForAddress(
            _server.Urls.Single(), new() { HttpHandler = new SocketsHttpHandler { UseProxy = false }, DisposeHttpClient = true }));

        public static async Task<Manager> StartAsync()
        {
            var manager = new Manager();
            WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
            builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
            builder.Services.AddSingleton(manager).AddGrpc();
            manager._server = builder.Build();
            manager._server.MapGrpcService<Manager>();
            await manager._server.StartAsync(TestContext.Current.CancellationToken);
            return manager;
        }

        public string Add(params byte[][] layers)
        {
            byte[] config = JsonSerializer.SerializeToUtf8Bytes(new
            {
                architecture = "amd64",
                os = "linux",
                config = new { },
                rootfs = new { type = "layers", diff_ids = layers.Select(DigestOf) },
            });
            Array.ForEach([.. layers, config], blob => Blobs[DigestOf(blob)] = blob);
            return $"skep.internal/app:1@{DigestOf(config)}";
        }

        public override async Task Fetch(FetchBlobRequest request, IServerStreamWriter<BlobChunk> responseStream, ServerCallContext context)
        {
            byte[] blob = Blobs.GetValueOrDefault(request.Digest) ?? throw new RpcException(new(StatusCode.NotFound, "no such blob"));
            Fetched.Enqueue(request.Digest);
            using var compressor = new ZstdSharp.Compressor();
            foreach (byte[] part in compressor.Wrap(blob).ToArray().Chunk(100_000))
            {
                await responseStream.WriteAsync(new() { SizeBytes = blob.Length, Data = ByteString.CopyFrom(part) });
            }
        }

        public ValueTask DisposeAsync() => _server.DisposeAsync();
    }
}
