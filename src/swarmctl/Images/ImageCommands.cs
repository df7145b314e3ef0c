using System.CommandLine;
using Skep.Api;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Images;

/// <summary><c>swarmctl image …</c>: the images that the managers store.</summary>
internal static class ImageCommands
{
    private const string NameMissing = "expected the name of an image, as NAME[:TAG]";
    private const int ShortIdLength = 12;

    private static readonly Argument<string[]> Name = CommandFactory.Words("NAME[:TAG]");
    private static readonly Option<string[]> Label = CommonFlags.List(
        "--label", "Label of a new name (key=value); only services that have all its labels may use the image").Alias("-l");
    private static readonly Option<bool> QuietPush = CommonFlags.Quiet("Only display the image's reference");
    private static readonly Option<bool> QuietList = CommonFlags.Quiet("Only display names");

    public static Command All() => CommandFactory.Group(
        "image", "Manage the images that the cluster stores; they need no registry",
        CommandFactory.Make("ls", "List the cluster's images", ListAsync, QuietList).Alias("list"),
        CommandFactory.Make(
            "push", "Send an image from your Docker engine to the cluster; only missing layers are sent", PushAsync, Name, Label,
            QuietPush),
        RemoveCommand.Make("Remove images that no service uses", Name, NameMissing, RemoveAsync));

    /// <summary>A digest as Docker's tables show it.</summary>
    public static string ShortId(string digest) => string.Concat(digest.Split(':')[^1].Take(ShortIdLength));

    private static async Task PushAsync(Session s, CancellationToken ct)
    {
        string given = s.One(Name, NameMissing);
        ClusterImage name = Parse(given);
        Dictionary<string, string> labels = s.Labels(Label);
        var docker = new DockerCommand(s.Around, "read the image from your engine");
        bool isQuiet = s.Flags.GetValue(QuietPush);
        ImageRow row = await new ImagePush(s, docker, LocalImage.Inspect(docker, given, ct), name, labels, isQuiet || s.Json).RunAsync(ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(row) : isQuiet ? row.Reference : $"Pushed {row.Reference}");
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        IReadOnlyList<ImageRow> images = await ImageCalls.ListAsync(s, ct);
        if (s.Json)
        {
            s.WriteJson(images);
            return;
        }
        if (s.Flags.GetValue(QuietList))
        {
            foreach (ImageRow image in images.Where(static image => image.Tag.Length > 0))
            {
                s.Output.WriteLine($"{image.Name}:{image.Tag}");
            }
            return;
        }
        TabText table = TabText.ForList().Header(
            "Name", "Tag", "ID", "Platform", "Size", "Pushed", "Copies", "Labels", "Services", "Problem");
        foreach (ImageRow image in images)
        {
            string[] cells =
            [
                image.Name, image.Tag.Length > 0 ? image.Tag : "<none>", ShortId(image.Digest), $"{image.Os}/{image.Architecture}",
                AmountText.Size(image.SizeBytes), HumanTime.Ago(image.PushedAt, s.Now), $"{image.Copies}",
                string.Join(", ", image.Labels.Select(static label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal)),
                string.Join(", ", image.Services), image.Problem,
            ];
            table.Line(string.Join('\t', cells.Select(OneLine.Of)));
        }
        s.Output.Write(table);
    }

    private static async Task<string> RemoveAsync(Session s, string given, CancellationToken ct)
    {
        ClusterImage name = Parse(given);
        var request = new RemoveImageRequest { Name = $"{name.Name}:{name.Tag}" };
        await ImageCalls.CallAsync(s, (c, token) => c.RemoveAsync(request, cancellationToken: token), ct);
        return s.Json ? JsonText.Of(request) : request.Name;
    }

    private static ClusterImage Parse(string given) => ClusterImage.Named(given) is { Digest: null } name
        ? name
        : throw new UserException(
            $"invalid image name {UserText.Quote(UserText.Short(given))}: expected NAME[:TAG] without a digest, with NAME in lower case");
}
