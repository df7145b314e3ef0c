using Skep.TestEngine;

namespace Skep.Acceptance.Examples;

/// <summary>The directory examples/shop, and stand-ins for the two images that it takes from Docker Hub.</summary>
internal static class ShopFiles
{
    private static readonly string[] Modules = ["confluent_kafka", "flask", "kazoo", "psycopg2", "waitress"];

    public static string BaseImages => Path.Combine(Repository.Root, "tests/Skep.Acceptance/Examples/base-images.sh");

    public static void Need()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs Debian's restic");
        Assert.SkipWhen(ImageTar.PostgresHome is null, "there is no PostgreSQL server (Debian: postgresql)");
        foreach (string module in Modules)
        {
            Assert.SkipUnless(
                Directory.Exists($"/usr/lib/python3/dist-packages/{module}"), $"python3-{module.Replace('_', '-')} is not installed");
        }
    }

    /// <summary>Copies the example, and adds the password that its README asks for.</summary>
    public static async Task CopyAsync(string target)
    {
        await Tool.RunAsync("cp", "-r", Path.Combine(Repository.Root, "examples/shop"), target);
        await File.WriteAllTextAsync(Path.Combine(target, "db-password.txt"), $"{Guid.NewGuid():N}\n");
    }

    /// <summary>Overwrites a copy with the example's files at a commit.</summary>
    public static async Task CheckOutAsync(string commit, string target)
    {
        string archive = $"{target}.tar";
        await Tool.RunAsync("git", "-C", Repository.Root, "archive", "--output", archive, $"{commit}:examples/shop");
        await Tool.RunAsync("tar", "--extract", "--file", archive, "--directory", target);
    }

    public static Task ImportBaseImagesAsync(DockerEngine builder, params IEnumerable<DockerEngine> nodes) =>
        Task.WhenAll(Tool.RunAsync(BaseImages, "debian", builder.Socket), ImportPostgresAsync(nodes));

    public static Task ImportPostgresAsync(params IEnumerable<DockerEngine> nodes) =>
        Tool.RunAsync(BaseImages, ["postgres", .. nodes.Select(static n => n.Socket)]);
}
