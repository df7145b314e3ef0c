using System.CommandLine;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>Passes the broker connection settings on to a pipeline's tasks.</summary>
internal static class PipelineConnection
{
    /// <summary>
    /// Configures tasks to connect to the user's brokers. If those belong to this cluster, and were discovered or given as local addresses,
    /// each task uses its own node's broker. Files become secrets.
    /// </summary>
    public static async Task ConfigureTasksAsync(
        Session s, StreamsRun streams, string pipeline, string group, ProcessSpec process, Placement placement, CancellationToken ct)
    {
        bool isOnlyHere = streams.Servers.Split(',', StringSplitOptions.TrimEntries).All(ServerDiscovery.IsLocal);
        string? cluster = (await s.Control.ListClustersAsync(new(), cancellationToken: ct)).Clusters.FirstOrDefault()?.Id;
        if ((isOnlyHere || !streams.HasServerFlag) && (await streams.Kafka.MetadataAsync([], ct)).ClusterId == cluster)
        {
            placement.Constraints.Add(StreamsLabel.Constraint);
        }
        else
        {
            process.Args.AddRange(["--server", streams.Servers]);
            if (isOnlyHere)
            {
                s.Around.Warn($"tasks on other nodes cannot reach {streams.Servers}: specify a reachable address with --server");
            }
        }
        process.Args.AddRange(TlsFlags.WithoutFiles(s.Flags));
        var files = new List<(string Flag, byte[] Content)>();
        foreach (Option<string> flag in TlsFlags.Files.Where(s.Has))
        {
            files.Add((flag.Name, await File.ReadAllBytesAsync(s.Flags.GetValue(flag)!, ct)));
        }
        if (streams.Login() is { } login)
        {
            process.Args.AddRange(["--user", login.User]);
            files.Add(("--password-file", Encoding.UTF8.GetBytes(login.Password)));
        }
        foreach ((string flag, byte[] content) in files)
        {
            string file = flag.TrimStart('-');
            var spec = new SecretSpec
            {
                Annotations = new() { Name = $"{group}.{file}", Labels = { [Pipeline.Label] = pipeline } },
                Data = ByteString.CopyFrom(content),
            };
            Secret secret = (await s.Control.CreateSecretAsync(new() { Spec = spec }, cancellationToken: ct)).Secret;
            process.Args.AddRange([flag, $"/run/secrets/{file}"]);
            process.Secrets.Add(new SecretReference
            {
                SecretId = secret.Id,
                SecretName = spec.Annotations.Name,
                File = new() { Name = file, Mode = 0x100 }, // 0400
            });
        }
    }

    /// <summary>Removes the secrets of a pipeline whose service is gone.</summary>
    public static async Task ForgetAsync(Session s, string pipeline, CancellationToken ct)
    {
        foreach (Secret secret in (await s.Control.ListSecretsAsync(new(), cancellationToken: ct)).Secrets.Where(
            x => x.Spec.Annotations.Labels.TryGetValue(Pipeline.Label, out string? name) && name == pipeline))
        {
            await s.Control.RemoveSecretAsync(new() { SecretId = secret.Id }, cancellationToken: ct);
        }
    }
}
