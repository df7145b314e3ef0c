using Grpc.Core;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Images;
using Swarmctl.Output;

namespace Swarmctl.Catalog;

/// <summary>Builds a package's images from only its own files. It pushes them without labels, so that all stacks share them.</summary>
internal sealed class PackageBuilds(Session s, CatalogPackage package, bool isSilent)
{
    private string Command => $"swarmctl catalog build {OneLine.Of(package.Entry.Name)}";

    public async Task<List<ImageRow>> RunAsync(IEnumerable<PackageImage> images, bool refreshes, CancellationToken ct)
    {
        var docker = new DockerCommand(s.Around, $"build the package's images. Install Docker's command line, or run elsewhere: {Command}");
        DirectoryInfo temporary = Directory.CreateTempSubdirectory("skep-package-");
        try
        {
            string directory = Path.Join(temporary.FullName, "files");
            NewDirectory.Write(directory, package.Files);
            List<ImageRow> pushed = [];
            foreach (PackageImage image in images)
            {
                await BuildAsync(docker, directory, image, refreshes, ct);
                pushed.Add(await PushAsync(docker, image, ct));
            }
            return pushed;
        }
        finally
        {
            temporary.Delete(recursive: true);
        }
    }

    private async Task BuildAsync(DockerCommand docker, string directory, PackageImage image, bool refreshes, CancellationToken ct)
    {
        string context = Path.GetFullPath(image.Context, directory), dockerfile = Path.GetFullPath(image.Dockerfile, context);
        if (!HostBinds.IsWithin(context, directory) || !HostBinds.IsWithin(dockerfile, directory) || !ClusterImage.Is(image.Image))
        {
            throw new UserException("the manager has sent a build that leaves the package's directory");
        }
        await AnnounceAsync($"Building {image.Image}", ct);
        string[] flags = [.. refreshes ? ["--pull", "--no-cache"] : (string[])[], $"--file={dockerfile}", context];
        if (await new DockerBuild(s, docker, isSilent).RunAsync(image.Image, flags, ct) is not 0 and var code)
        {
            throw new UserException($"docker build of {OneLine.Of(image.Image)} exited with code {code}; no stack was changed");
        }
    }

    private async Task<ImageRow> PushAsync(DockerCommand docker, PackageImage image, CancellationToken ct)
    {
        await AnnounceAsync($"Pushing {image.Image}", ct);
        try
        {
            var built = LocalImage.Inspect(docker, image.Image, ct);
            var push = new ImagePush(s, docker, built, ClusterImage.Of(image.Image)!, new Dictionary<string, string>(), isSilent);
            ImageRow row = await push.RunAsync(ct);
            return row.Labels.Count == 0
                ? row
                : throw new UserException($"the image {row.Name} belongs to a team: remove it with swarmctl image rm, and try again");
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            throw new UserException($"all teams share a package's images, so an operator of the whole cluster must run once: {Command}");
        }
    }

    private Task AnnounceAsync(string text, CancellationToken ct)
    {
        TextWriter output = isSilent ? TextWriter.Null : s.Output;
        output.WriteLine(OneLine.Of(text));
        return output.FlushAsync(ct);
    }
}
