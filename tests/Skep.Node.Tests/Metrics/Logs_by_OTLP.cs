using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Skep.Node.Metrics;
using Skep.Specs;

namespace Skep.Node.Tests.Metrics;

public sealed class Logs_by_OTLP : IAsyncLifetime
{
    private static readonly SwarmTask Web =
        new() { Id = "t1", Slot = 2, ServiceAnnotations = new() { Name = "shop_web", Labels = { [StackLabels.Namespace] = "shop" } } };

    private readonly ConcurrentQueue<(string Path, string Authorization, byte[] Body)> _accepted = new();
    private readonly FakeTimeProvider _time = new();
    private readonly KeptLog _log = new(LogLevel.Warning);
    private readonly CancellationTokenSource _stopping = new();
    private WebApplication _collector = null!;
    private OtlpLogExport _export = null!;
    private Task _running = null!;
    private volatile int _status = 200;

    public async ValueTask InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _collector = builder.Build();
        _collector.Run(async context =>
        {
            using var body = new MemoryStream();
            await context.Request.Body.CopyToAsync(body);
            context.Response.StatusCode = _status;
            if (context.Response.StatusCode == 200)
            {
                _accepted.Enqueue((context.Request.Path, context.Request.Headers.Authorization.ToString(), body.ToArray()));
            }
        });
        await _collector.StartAsync();
        static string? Variable(string name) => name == "OTEL_EXPORTER_OTLP_HEADERS" ? "Authorization=Bearer%20key" : null;
        _export = new(OtlpExport.ParseEndpoint(_collector.Urls.Single() + "/otlp"), "node-1", Variable, _time, _log);
        _running = _export.RunAsync(_stopping.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _export.Dispose();
        _stopping.Dispose();
        await _collector.DisposeAsync();
    }

    [Fact]
    public async Task Have_their_task_as_the_resource_and_wait_for_a_collector_that_fails()
    {
        _status = 503;
        _export.Add(Web, LogStream.Stderr, 42, (byte[])[(byte)'a', 0xff, (byte)'\n']);
        await UntilAsync(
            "the failure is logged", () => _log.Lines.Any(static line => line.Contains("status 503", StringComparison.Ordinal)));
        _status = 200;
        await UntilAsync("the line arrives", () => !_accepted.IsEmpty);

        (string path, string authorization, byte[] body) = Assert.Single(_accepted);
        Assert.Equal(("/otlp/v1/logs", "Bearer key"), (path, authorization));
        Assert.Equal(
            ["host.name=node-1", "service.name=shop_web", "service.instance.id=t1", "skep.task.name=shop_web.2", "service.namespace=shop"],
            At(body, 1, 1, 1).Select(Attribute));
        byte[] record = Assert.Single(At(body, 1, 2, 2));
        Assert.Equal(
            (42L, "a\ufffd", "log.iostream=stderr"),
            (BitConverter.ToInt64(At(record, 1).Single()), Text(At(record, 5, 1)), Attribute(At(record, 6).Single())));
    }

    [Fact]
    public async Task Are_dropped_and_counted_beyond_the_queue()
    {
        byte[] line = new byte[1 << 20];
        for (int i = 0; i < 40; i++)
        {
            _export.Add(Web, LogStream.Stdout, i, line);
        }

        await UntilAsync("the queue is sent", () => _accepted.Count >= 32 && _log.Lines.Count > 0);

        Assert.Matches(@"; [1-8] lines were not exported", _log.Lines[0]);
    }

    private static string Text(IEnumerable<byte[]> values) => System.Text.Encoding.UTF8.GetString(values.Single());

    private static string Attribute(byte[] pair) => $"{Text(At(pair, 1))}={Text(At(pair, 2, 1))}";

    // The values at a path of field numbers.
    private static IEnumerable<byte[]> At(byte[] message, params int[] path)
    {
        using var input = new CodedInputStream(message);
        List<byte[]> values = [];
        for (uint tag = input.ReadTag(); tag != 0; tag = input.ReadTag())
        {
            bool isFixed = WireFormat.GetTagWireType(tag) == WireFormat.WireType.Fixed64;
            byte[] value = isFixed ? BitConverter.GetBytes(input.ReadFixed64()) : input.ReadBytes().ToByteArray();
            values.AddRange(WireFormat.GetTagFieldNumber(tag) == path[0] ? [value] : []);
        }
        return path.Length == 1 ? values : values.SelectMany(value => At(value, path[1..]));
    }

    private Task UntilAsync(string what, Func<bool> isMet) => Poll.UntilAsync(what, () =>
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return isMet();
    });
}
