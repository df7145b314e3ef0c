using Docker.Swarmkit.V1;
using Skep.V1;
using Skep.WebConsole.Auditing;
using Skep.WebConsole.Bridge;

namespace Skep.WebConsole.Tests.Accounts;

public sealed class The_audit_list : TestConsole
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
                "ann|127.0.0.1|Users/Put|bob [2J|new user|the password is too short",
                "ann|127.0.0.1|Logins/LogIn||by password|",
            ],
            (await Audit.List(new(), null!)).Entries.Select(static e => $"{e.Who}|{e.Address}|{e.Method}|{e.Target}|{e.Detail}|{e.Error}"));
    }

    [Fact]
    public async Task Cannot_be_flooded_by_one_person()
    {
        string token = await UserAsync("bob", "operator");
        for (int i = 0; i < PersonalLimits.MaxChangesAtOnce; i++)
        {
            await PostAsync(token, "Control/CreateConfig");
        }

        (await PostAsync(token, "Control/CreateConfig")).Is(System.Net.HttpStatusCode.TooManyRequests, "one a second");
        Time.Now += PersonalLimits.TimePerChange;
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

        AuditEntry entry = Store.Read(view => AuditWords.Describe("ann", "", "Control/UpdateService", update, view));

        Assert.Equal(("web", "task.container.env, replicated.replicas=3"), (entry.Target, entry.Detail));
    }
}
