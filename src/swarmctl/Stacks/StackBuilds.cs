using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Compose.Translation;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Images;

namespace Swarmctl.Stacks;

/// <summary>Builds the images of a stack with the user's <c>docker build</c>, and pushes them to the cluster.</summary>
internal sealed class StackBuilds(Session s, StackSpec stack, IReadOnlyList<ImageBuild> builds)
{
    // Found before anything changes the specs. A service without the key build may name the image of another one.
    private readonly ILookup<ClusterImage?, ServiceSpec> _users =
        stack.Services.Select(static x => x.Spec).ToLookup(static spec => ClusterImage.Named(spec.Task?.Container?.Image));

    public IEnumerable<string> Images => builds.Select(static build => build.Image);

    public bool IsBuilt(ServiceSpec spec) => builds.Any(build => _users[build.Name].Contains(spec));

    /// <summary>Builds all images, then pushes them, and pins their services to them.</summary>
    /// <param name="plan">Of the stack with its present images.</param>
    public async Task RunAsync(StackPlan plan, bool isSilent, CancellationToken ct)
    {
        var docker = new DockerCommand(
            s.Around, $"build {builds[0].Image} ({builds[0].At}). Install Docker's command line, or deploy with --no-build");
        IReadOnlyList<ImageRow> stored = await ImageCalls.ListAsync(s, ct);
        HashSet<string> teams = [plan.Owner, .. plan.RoleLabels.Count > 0 ? plan.RoleLabels : await TeamLabelsAsync(ct)];
        TextWriter output = isSilent ? TextWriter.Null : s.Output;
        List<LocalImage> images = [];
        foreach (ImageBuild build in builds)
        {
            output.WriteLine($"Building {build.Image}");
            await output.FlushAsync(ct);
            await BuildAsync(docker, build, isSilent, ct);
            images.Add(LocalImage.Inspect(docker, build.Image, ct));
        }
        foreach ((ImageBuild build, LocalImage image) in builds.Zip(images))
        {
            (ClusterImage name, IDictionary<string, string> labels) = Destination(build, stored, teams, new() { Owner = plan.Owner });
            output.WriteLine($"Pushing {name.Name}:{name.Tag}");
            ImageRow row = await new ImagePush(s, docker, image, name, labels, isSilent).RunAsync(ct);
            foreach (ServiceSpec spec in _users[build.Name])
            {
                spec.Task.Container.Image = row.Reference;
            }
        }
    }

    // A new name gets the stack's label, so that it hides no registry image from other stacks, and the labels of its services that are in
    // a user's role, so that it belongs to their team. If the name belongs to others, as when one file is deployed as two stacks, the
    // image is stored below the stack's name.
    private (ClusterImage, IDictionary<string, string>) Destination(
        ImageBuild build, IReadOnlyList<ImageRow> stored, HashSet<string> teams, StackAccess access)
    {
        KeyValuePair<string, string>[] shared =
            [.. _users[build.Name].Select(LabelsOf).Aggregate(static (first, second) => first.Intersect(second))];
        foreach (ClusterImage name in (ClusterImage[])[build.Name, build.Name with { Name = $"{stack.Name}/{build.Name.Name}" }])
        {
            if (stored.FirstOrDefault(image => image.Name == name.Name) is not { } existing)
            {
                return (name, shared.Where(l => l.Key == StackLabels.Namespace || teams.Contains($"{l.Key}={l.Value}")).ToDictionary());
            }
            if (existing.Labels.Count > 0 && existing.Labels.All(shared.Contains))
            {
                return (name, existing.Labels);
            }
        }
        throw new UserException(
            $"{build.At}: the cluster's images {build.Name.Name} and {stack.Name}/{build.Name.Name} have labels that the service lacks "
            + "(see swarmctl image ls); choose another name with the key image");

        IEnumerable<KeyValuePair<string, string>> LabelsOf(ServiceSpec spec)
        {
            var labels = spec.Annotations.Labels.ToDictionary();
            access.AddOwnerTo(labels);
            return labels;
        }
    }

    private async Task<IEnumerable<string>> TeamLabelsAsync(CancellationToken ct)
    {
        var client = new People.PeopleClient(s.Connection.Invoker);
        List<Person> users = [];
        ListPeopleResponse page;
        try
        {
            do
            {
                page = await client.ListAsync(new() { Offset = (uint)users.Count, Limit = Paging.MaxLimit }, cancellationToken: ct);
                users.AddRange(page.People);
            }
            while (users.Count < page.Total && page.People.Count > 0);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            // Only administrators see the teams. The image then belongs to the stack and its owner.
        }
        return users.SelectMany(static user => user.Grants).Select(static grant => grant.Label);
    }

    private async Task BuildAsync(DockerCommand docker, ImageBuild build, bool isSilent, CancellationToken ct)
    {
        var run = new DockerBuild(s, docker, isSilent) { Dockerfile = build.Dockerfile, Variables = build.Variables };
        if (await run.RunAsync(build.Image, build.Arguments, ct) is not 0 and var code)
        {
            throw new UserException(
                $"{build.At}: docker build of {build.Image} exited with code {code}; stack {stack.Name} was not changed");
        }
    }
}
