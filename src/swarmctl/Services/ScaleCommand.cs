using System.CommandLine;
using System.Globalization;
using Docker.Swarmkit.V1;
using Swarmctl.Connection;

namespace Swarmctl.Services;

/// <summary><c>service scale WEB=3 CACHE=2</c></summary>
internal static class ScaleCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("service ID=replicas");

    public static Command Make() =>
        CommandFactory.Make("scale", "Change the number of replicas of services", RunAsync, [Words, .. FollowFlags.All]);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        // All arguments are checked before the first change.
        TimeSpan? wait = FollowFlags.Read(s);
        Dictionary<string, ulong> wanted = [];
        foreach (string word in s.Some(Words, "expected services with their replicas, such as web=3"))
        {
            string[] parts = word.Split('=', 2);
            if (parts is not [{ Length: > 0 } name, var count]
                || !ulong.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out ulong replicas))
            {
                throw new UserException($"invalid argument \"{word}\": expected a service with its replicas, such as web=3");
            }
            if (!wanted.TryAdd(name, replicas))
            {
                throw new UserException($"{name} is named twice");
            }
        }
        var scaled = new List<Service>();
        await s.EachAsync(wanted.Keys, async name =>
        {
            scaled.Add(await ServiceChange.MakeAsync(s, name, spec => Scale(spec, name, wanted[name]), ct));
            s.Output.WriteLine($"{name} scaled to {wanted[name]}");
        });
        await ServiceProgress.FollowAsync(s, scaled, wait, ct);
    }

    private static Task Scale(ServiceSpec spec, string name, ulong replicas)
    {
        switch (spec.ModeCase)
        {
            case ServiceSpec.ModeOneofCase.Replicated:
                spec.Replicated.Replicas = replicas;
                break;
            case ServiceSpec.ModeOneofCase.ReplicatedJob:
                spec.ReplicatedJob.TotalCompletions = replicas;
                break;
            default:
                throw new UserException($"{name} is global and has one task on every node: only replicated services can be scaled");
        }
        return Task.CompletedTask;
    }
}
