using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Access;
using Skep.Access.Accounts;
using Skep.Access.Admission;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Api;
using Skep.V1;

namespace Skep.WebConsole.Tests.Accounts;

public sealed class The_audit_log : TestConsole
{
    [Fact]
    public async Task Has_logins_and_changes_with_their_errors_and_no_reads()
    {
        string token = await UserAsync("ann");
        await PostAsync(token, "People/List");
        await PostAsync(token, "Users/Put", """{"name": "bob\u001b[2J", "password": "short", "is_new": true}""");
        await PostAsync(token, "People/SetRole", """{"name": "ann", "grant": {"role": "OPERATOR", "label": "team=a", "shell": true}}""");

        Assert.Equal(
            [
                "ann|127.0.0.1|People/SetRole|ann|operator+shell for team=a|",
                "ann|127.0.0.1|Users/Put|bob [2J|new user|invalid user name 'bob [2J': "
                    + "expected 1 to 128 ASCII letters, digits or . _ - @ +",
                "ann|127.0.0.1|Logins/LogIn||by password|",
            ],
            (await Audit.List(new(), null!)).Entries.Select(static e => $"{e.Who}|{e.Address}|{e.Method}|{e.Target}|{e.Detail}|{e.Error}"));
    }

    [Fact]
    public async Task Has_a_user_s_shell_once_and_the_handler_knows_the_user()
    {
        var ann = new Credentials(await UserAsync("ann"), new() { Address = "127.0.0.1" });
        var shell = new ClientFrame { Request = new() { Exec = new() { Command = { "/bin/sh" }, Terminal = new() } } };

        await Gateway.StreamAsync(
            CallCatalogue.Get("TaskConnections/Exec"), shell, AsyncEnumerable.Empty<IMessage>(), static (_, _) => Task.CompletedTask, ann,
            default);

        Assert.Equal(new Principal("ann", "127.0.0.1", IsUser: true), Tasks.Caller! with { Grants = [] });
        Assert.Equal([Grants.Parse("administrator+shell")], Tasks.Caller.Grants);
        Assert.Equal(["ann|shell /bin/sh"], await EntriesAsync("Exec"));
    }

    [Fact]
    public async Task Has_the_calls_of_the_control_socket_whatever_headers_they_send()
    {
        var headers = new Metadata { { "skep-audited", "yes" }, { "skep-session", await UserAsync("ann") } };

        await new Users.UsersClient(ControlSocket).PutAsync(new() { Name = "bob", Password = Password, IsNew = true }, headers);
        await ConnectAsync(
            new TaskConnections.TaskConnectionsClient(ControlSocket).Exec(headers), new() { Exec = new() { Command = { "id" } } });

        Assert.Equal(Principal.ControlSocket, Tasks.Caller);
        Assert.Equal(["(control socket)|runs id", "(control socket)|new user"], await EntriesAsync("control socket"));
    }

    [Fact]
    public async Task Has_the_error_of_a_failed_connection_to_a_task()
    {
        await UserAsync("ann");

        await Assert.ThrowsAsync<RpcException>(
            () => ConnectAsync(new TaskConnections.TaskConnectionsClient(ControlSocket).Exec(), new() { TaskId = "gone" }));

        Assert.Equal("no such task", (await Audit.List(new() { Search = "gone" }, null!)).Entries.Single().Error);
    }

    [Fact]
    public async Task Has_one_entry_per_minute_for_a_forwarded_port()
    {
        Task ForwardAsync(uint port) =>
            ConnectAsync(new TaskConnections.TaskConnectionsClient(ControlSocket).Forward(), new() { Port = new() { Port = port } });
        await UserAsync("ann");

        await ForwardAsync(80);
        await ForwardAsync(81);
        await ForwardAsync(80);
        Time.Now += TimeSpan.FromMinutes(1);
        await ForwardAsync(80);

        Assert.Equal(["(control socket)|port 80", "(control socket)|port 81", "(control socket)|port 80"], await EntriesAsync("Forward"));
    }

    [Fact]
    public async Task Has_another_entry_for_a_connection_that_follows_a_failed_one()
    {
        await UserAsync("ann");

        for (int i = 0; i < 2; i++)
        {
            await Assert.ThrowsAsync<RpcException>(() => ConnectAsync(
                new TaskConnections.TaskConnectionsClient(ControlSocket).Forward(), new() { TaskId = "gone", Port = new() { Port = 80 } }));
        }

        Assert.Equal(2, (await Audit.List(new() { Search = "gone" }, null!)).Entries.Count);
    }

    [Theory]
    [InlineData("{'exec': {'command': ['/bin/sh', '-c', SCRIPT, 'sh', '/etc']}}", "lists /etc")]
    [InlineData("{'exec': {'command': ['/bin/sh', '-c', SCRIPT, 'sh', '/etc'], 'env': ['PATH=/tmp']}}", "runs /bin/sh")]
    [InlineData("{'exec': {'command': ['/bin/sh', '-c', 'id', 'sh', '/etc']}}", "runs /bin/sh")]
    [InlineData("{'exec': {'command': ['/bin/sh'], 'terminal': {}}}", "shell /bin/sh")]
    [InlineData("{'copy': {'path': '/etc/hosts'}}", "reads /etc/hosts")]
    public void Tells_a_listing_and_a_copy_from_a_shell(string request, string detail)
    {
        string script = Regex.Match(File.ReadAllText(ListingSource()), "const SCRIPT = `(.*)`;").Groups[1].Value;
        string json = request.Replace('\'', '"').Replace("SCRIPT", JsonSerializer.Serialize(script));
        var frame = new ClientFrame { Request = ConnectionRequest.Parser.ParseJson(json) };

        Assert.Equal(detail, Store.Read(view => AuditText.Describe("ann", "", "", frame, view)).Detail);
    }

    [Fact]
    public void Names_the_host_of_a_renewal() => Assert.Equal(
        "shop.test",
        Store.Read(static view => AuditText.Describe("ann", "", "", new RenewSiteCertificateRequest { Host = "shop.test" }, view)).Target);

    [Theory]
    [InlineData("variable \"=s3cr3t\" is not NAME=VALUE", "variable \"…\" is not NAME=VALUE")]
    [InlineData("variable \"=a\\\"s3cr3t\" is not NAME=VALUE", "variable \"…\" is not NAME=VALUE")]
    [InlineData("variable \"=s3cr", "variable \"…\"")]
    public async Task Omits_what_an_error_quotes(string error, string stored)
    {
        RpcException returned = await Assert.ThrowsAsync<RpcException>(
            () => Audit.Audited.RunAsync(new(), Task () => throw Refusal.Invalid(error)));

        Assert.Equal((error, stored), (returned.Status.Detail, (await Audit.List(new(), null!)).Entries.Single().Error));
    }

    [Fact]
    public async Task Cannot_be_flooded_by_one_user()
    {
        string token = await UserAsync("bob", "operator");
        for (int i = 0; i < UserLimits.MaxChangesInBurst; i++)
        {
            await PostAsync(token, "Control/CreateConfig");
        }

        (await PostAsync(token, "Control/CreateConfig")).Is(System.Net.HttpStatusCode.TooManyRequests, "one per second");
        Time.Now += UserLimits.TimePerChange;
        (await PostAsync(token, "Logins/LogOut")).IsOk();
    }

    [Fact]
    public async Task Keeps_the_newest_entries_and_finds_them()
    {
        for (int i = 1; i <= AuditLog.MaxEntries + 5; i++)
        {
            await Audit.RecordAsync(new AuditEntry { Who = i % 2 == 0 ? "ann" : "bob" });
        }

        ListAuditResponse oldest = await Audit.List(new() { Search = "ANN", Offset = (AuditLog.MaxEntries / 2) - 2 }, null!);

        Assert.Equal([8UL, 6UL], oldest.Entries.Select(static e => e.Number));
        Assert.Equal(AuditLog.MaxEntries + 1, Store.Read(static view => view.Count<Resource>()));
    }

    [Fact]
    public async Task Names_the_changed_fields_of_a_service_without_their_text()
    {
        static ServiceSpec Spec(ulong replicas, string env) => new()
        {
            Annotations = new() { Name = "web" },
            Task = new() { Container = new() { Image = "nginx", Env = { env } } },
            Replicated = new() { Replicas = replicas },
        };
        await Store.UpdateAsync(static tx => tx.Create(new Service { Id = "id", Spec = Spec(1, "KEY=old") }));
        var update = new UpdateServiceRequest { ServiceId = "id", Spec = Spec(3, "KEY=new") };

        AuditEntry entry = Store.Read(view => AuditText.Describe("ann", "", "Control/UpdateService", update, view));

        Assert.Equal(("web", "task.container.env, replicated.replicas=3"), (entry.Target, entry.Detail));
    }

    private static string ListingSource([CallerFilePath] string path = "") =>
        Path.Combine(Path.GetDirectoryName(path)!, "../../../web/console/files/listing.ts");

    private static async Task ConnectAsync(AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call, ConnectionRequest request)
    {
        using (call)
        {
            await call.RequestStream.WriteAsync(new() { Request = request });
            Assert.True(await call.ResponseStream.MoveNext());
        }
    }

    private async Task<IEnumerable<string>> EntriesAsync(string search) =>
        (await Audit.List(new() { Search = search }, null!)).Entries.Select(static e => $"{e.Who}|{e.Detail}");
}
