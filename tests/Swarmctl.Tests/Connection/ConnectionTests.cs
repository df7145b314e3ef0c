using System.CommandLine;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Connection;

/// <summary>How commands reach a manager, and what they say when they cannot.</summary>
public sealed class ConnectionTests : IAsyncDisposable
{
    private readonly FakeManager _manager = new();

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task The_client_uses_TLS_for_a_socket_that_requires_it()
    {
        await _manager.StartAsync(tls: true);
        _manager.Control.AddNodes();
        GoldenFile.Matches("node-ls", (await _manager.RunAsync("node", "ls")).Succeeds().Output);
    }

    [Fact]
    public async Task A_command_begins_once_though_its_first_call_is_made_again_with_TLS()
    {
        await _manager.StartAsync(tls: true);
        int runs = 0;
        Command command = CommandFactory.Make("count", "", async (session, ct) =>
        {
            runs++;
            await session.Control.ListNodesAsync(new(), cancellationToken: ct);
            await session.Control.ListTasksAsync(new(), cancellationToken: ct);
        });
        var root = new RootCommand { command, GlobalFlags.Socket };

        Assert.Equal(0, await root.Parse(["--socket", _manager.Socket, "count"]).InvokeAsync(new CommandEnvironment()));
        Assert.Equal(1, runs);
    }

    [Fact]
    public async Task Data_read_from_standard_input_survives_the_switch_to_TLS()
    {
        await _manager.StartAsync(tls: true);
        (await _manager.RunAsync("sesame", ["secret", "create", "key"])).Succeeds();
        Assert.Equal("sesame", Assert.IsType<CreateSecretRequest>(Assert.Single(_manager.Control.Changes)).Spec.Data.ToStringUtf8());
    }

    [Fact]
    public async Task A_socket_that_is_not_there_is_named() => (await _manager.RunAsync("node", "ls")).Fails(
        $"cannot connect to {_manager.Socket}: no such file. Is swarmd running, and does "
        + "--socket or SWARM_SOCKET point to its control socket?");

    [Fact]
    public async Task Streaming_calls_report_a_missing_socket_too()
    {
        using var connection = new ControlConnection(_manager.Socket, static _ => { });
        using AsyncServerStreamingCall<SubscribeLogsMessage> logs = new Logs.LogsClient(connection.Invoker).SubscribeLogs(new());
        using AsyncDuplexStreamingCall<ClientFrame, TaskFrame> exec =
            new TaskConnections.TaskConnectionsClient(connection.Invoker).Exec();
        Task[] steps = [logs.ResponseStream.MoveNext(), exec.RequestStream.WriteAsync(new()), exec.ResponseStream.MoveNext()];
        foreach (Task step in steps)
        {
            RpcException e = await Assert.ThrowsAsync<RpcException>(() => step);
            Assert.Equal((StatusCode.Unavailable, "no such file"), (e.StatusCode, ControlConnection.WhyUnreachable(e, _manager.Socket)));
        }
    }

    [Fact]
    public async Task A_connection_works_as_soon_as_its_manager_is_up()
    {
        using var connection = new ControlConnection(_manager.Socket, static _ => { });
        await Assert.ThrowsAsync<RpcException>(async () => await connection.Control.ListNodesAsync(new()));
        await _manager.StartAsync();
        _manager.Control.AddNodes();
        Assert.NotEmpty((await connection.Control.ListNodesAsync(new())).Nodes);
    }

    [Fact]
    public async Task An_upload_that_the_manager_rejects_ends_with_its_status()
    {
        await _manager.StartAsync();
        using var connection = new ControlConnection(_manager.Socket, static _ => { });
        using AsyncClientStreamingCall<PackagePiece, PackageDescription> call = new Packages.PackagesClient(connection.Invoker).Keep();
        Exception? failure = await Record.ExceptionAsync(async () =>
        {
            for (int i = 0; i < 1000; i++)
            {
                await call.RequestStream.WriteAsync(new() { Data = Google.Protobuf.ByteString.CopyFrom(new byte[1 << 20]) });
            }
        });

        // A write that is in progress when the status arrives is canceled; a later one throws the status.
        Assert.True(failure is CallEndedException or RpcException, $"the writes ended with: {failure}");
        Assert.Equal(StatusCode.Unimplemented, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);
    }

    [Fact]
    public async Task A_socket_that_nobody_listens_on_is_named()
    {
        using (var socket = new System.Net.Sockets.Socket(
            System.Net.Sockets.AddressFamily.Unix, System.Net.Sockets.SocketType.Stream, System.Net.Sockets.ProtocolType.Unspecified))
        {
            socket.Bind(new System.Net.Sockets.UnixDomainSocketEndPoint(_manager.Socket));
        }
        File.Delete(_manager.Socket);
        await File.WriteAllTextAsync(_manager.Socket, "");
        CommandResult result = await _manager.RunAsync("node", "ls");
        Assert.Equal(255, result.ExitCode);
        Assert.StartsWith($"Error: cannot connect to {_manager.Socket}: connection refused.", result.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refusal_is_printed_with_the_managers_message()
    {
        await _manager.StartAsync();
        _manager.Control.AddService(1, "3.0.5", "");
        _manager.Control.AnswerStale(10);
        (await _manager.RunAsync("service", "update", "redis", "--force")).Fails("rpc error: code = Unknown desc = update out of sequence");
    }
}
