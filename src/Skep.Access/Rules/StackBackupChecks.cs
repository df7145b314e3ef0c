using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// A backup has a stack's secrets. Only the leader can read it, so it gets the labels for which the caller may do so, and compares them
/// with the backup's objects.
/// </summary>
internal static class StackBackupChecks
{
    public static void Read(Caller caller, StackInRepository? request)
    {
        string[] operated = caller.RequireSomewhere(Permission.Operate), secret = caller.RequireSomewhere(Permission.Secrets);
        string[] both = operated.Length == 0 ? secret : [.. operated.Where(label => secret.Length == 0 || secret.Contains(label))];
        if (both.Length == 0 && operated.Length > 0)
        {
            throw caller.Lacks("this", $"{Permission.Operate.Name} and {Permission.Secrets.Name} for the same label");
        }
        if (request?.Location is not null)
        {
            caller.RequireEverywhere(Permission.Administer, "a repository that is given by its location");
        }
        request?.AnyLabel.Clear();
        request?.AnyLabel.Add(both);
    }

    public static void Prepare(Caller caller, RestoreStackRequest request) => Read(caller, request.From);

    public static void Restore(Caller caller, RestoreStackRequest request)
    {
        Read(caller, request.From);
        request.NeedsGrants = !caller.Has(Permission.Administer);
        if (request.Deploy is not null)
        {
            StackChecks.Deploy(caller, request.Deploy, isRestore: true);
        }
    }

    public static void ListRepositories(Caller caller, ListRepositoriesRequest request) =>
        request.OnlyNames = caller.RequireSomewhere(Permission.View).Length > 0;

    /// <summary>As with other grants, a stack keeps a topic that it has. But a restore writes to it.</summary>
    public static List<string> FindMissingGrants(Caller caller, DeployStackRequest request, StackAccess access, bool isRestore)
    {
        if (caller.Has(Permission.Administer) || (request.RollbackTo > 0 && !isRestore))
        {
            return [];
        }
        IEnumerable<string> granted = caller.Operates(access) ? access.Grants : [];
        IEnumerable<string> present = isRestore ? [] : LatestOf(caller, request).Topics;
        return [.. request.Stack.Topics.Except(present).Select(StackGrants.OfTopic).Except(granted)];
    }

    /// <summary>Checks <c>x-skep</c> in the caller's deployment.</summary>
    public static void CheckSettings(Caller caller, DeployStackRequest request)
    {
        var wholeStack = new Annotations { Labels = { [StackLabels.Namespace] = request.Stack.Name } };
        caller.Deployment!.Access.AddOwnerTo(wholeStack.Labels);
        if (request is { RollbackTo: 0, Stack.Backup: { } settings } && !settings.Equals(LatestOf(caller, request).Backup))
        {
            caller.At("backup").Require(Permission.Secrets, wholeStack, "x-skep.backup");
        }
        if (caller.Deployment.TopicGrants is [var grant, ..])
        {
            new StackPermissions(caller, new() { Annotations = wholeStack }).Require(
                new("x-skep.topics", Permission.Administer, "topics", grant));
        }
    }

    private static StoredDeployment LatestOf(Caller caller, DeployStackRequest request) =>
        SharedKinds.Deployments.Find(caller.View, SharedKinds.KeyOfStack(request.Stack.Name)) ?? new();
}
