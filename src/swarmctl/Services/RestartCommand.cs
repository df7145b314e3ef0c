using System.CommandLine;
using Docker.Swarmkit.V1;
using Swarmctl.Connection;

namespace Swarmctl.Services;

/// <summary><c>service restart</c>: the same as <c>service update --force</c>, for several services.</summary>
internal static class RestartCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID");

    public static Command Make() => CommandFactory.Make(
        "restart", "Replace the tasks of services, as their update settings allow",
        RunAsync, Words, FollowFlags.Detach, FollowFlags.Timeout);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        TimeSpan? wait = FollowFlags.Read(s);
        List<Service> restarted = [];
        await s.EachAsync(s.Some(Words, "service ID missing"), async name =>
        {
            Service service = await ServiceChange.MakeAsync(s, name, ForceAsync, ct);
            s.Output.WriteLine(service.Id);
            restarted.Add(service);
        });
        await ServiceProgress.FollowAsync(s, restarted, restarted.Count > 0 ? wait : null, ct);
    }

    private static Task ForceAsync(ServiceSpec spec)
    {
        spec.Task.ForceUpdate++;
        return Task.CompletedTask;
    }
}
