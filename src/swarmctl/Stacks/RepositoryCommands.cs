using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Volumes;
using Client = Skep.V1.BackupRepositories.BackupRepositoriesClient;

namespace Swarmctl.Stacks;

/// <summary><c>swarmctl repository …</c>: where the backups of stacks go.</summary>
internal static class RepositoryCommands
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("NAME");
    private static readonly Argument<string[]> NameAndLocation = CommandFactory.Words("NAME LOCATION");

    public static Command All() => CommandFactory.Group(
        "repository", "Manage the repositories that stacks are backed up to",
        CommandFactory.Make(
            "add",
            "Define or replace a repository: s3:https://HOST/BUCKET[/PATH] with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or a "
            + "directory that all nodes share",
            AddAsync, NameAndLocation, BackupFlags.PassphraseFile),
        CommandFactory.Make("ls", "List repositories", ListAsync).Alias("list"),
        CommandFactory.Make("rm", "Forget a repository and its passphrase; no backup is deleted", RemoveAsync, Name).Alias("remove"));

    private static async Task AddAsync(Session s, CancellationToken ct)
    {
        string[] words = CommandFactory.Given(s.Flags, NameAndLocation, 2, 2, "NAME LOCATION");
        var request = new NamedRepository { Name = words[0], Repository = BackupFlags.At(s, words[1], mayBeNew: true) };
        Write(s, await OperationCalls.WaitAsync(s, options => ClientOf(s).PutAsync(request, options), ct));
    }

    private static async Task RemoveAsync(Session s, CancellationToken ct)
    {
        var request = new RemoveRepositoryRequest { Name = s.One(Name, "expected the name of a repository") };
        Write(s, await OperationCalls.WaitAsync(s, options => ClientOf(s).RemoveAsync(request, options), ct));
    }

    private static async Task ListAsync(Session s, CancellationToken ct) => OperationCommands.Write(
        s,
        (await OperationCalls.WaitAsync(s, options => ClientOf(s).ListAsync(new(), options), ct)).Repositories,
        ["Name", "Location", "Stacks"],
        static named => [named.Name, named.Repository?.Location ?? "-", string.Join(", ", named.Stacks)]);

    private static void Write(Session s, NamedRepository named) => s.Output.WriteLine(s.Json ? JsonText.Of(named) : named.Name);

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
