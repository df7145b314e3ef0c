using Docker.Swarmkit.V1;
using Skep.Supervisor.Protocol;
using Skep.V1;

namespace Skep.Agent.Executors.Process;

/// <summary>The secrets and configs of a process task, as files in its private /run/secrets.</summary>
internal static class TaskFiles
{
    private const string Directory = "/run/secrets/";

    // Leaves space for the rest of the request in the frame.
    private const long MaxBytes = Wire.MaxFrameBytes - (1024 * 1024);

    /// <exception cref="TaskRejectedException">A secret or config is missing on this node, or has an invalid target.</exception>
    public static IReadOnlyList<PrivateFile> Of(ProcessSpec spec, ITaskDependencies dependencies)
    {
        var files = new List<PrivateFile>();
        foreach (SecretReference? secret in spec.Secrets)
        {
            FileTarget target = Target("secrets", secret.SecretName, secret.File);
            files.Add(Of("secrets", secret.SecretName, target, dependencies.GetSecret(secret)));
        }
        foreach (ConfigReference? config in spec.Configs)
        {
            FileTarget target = Target("configs", config.ConfigName, config.File);
            files.Add(Of("configs", config.ConfigName, target, dependencies.GetConfig(config)));
        }
        if (files.GroupBy(file => file.Path).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw ProcessRequest.Rejected("secrets and configs", $"two have the target {Directory}{twice.Key}");
        }
        if (files.Sum(file => (long)file.Data.Length) > MaxBytes)
        {
            throw ProcessRequest.Rejected("secrets and configs", $"together larger than {MaxBytes} bytes");
        }
        return files;
    }

    private static FileTarget Target(string field, string name, FileTarget? target) =>
        target ?? throw ProcessRequest.Rejected(field, $"{name} has no file as its target; a process task supports only files");

    private static PrivateFile Of(string field, string name, FileTarget target, ReadOnlyMemory<byte> data)
    {
        string path = target.Name.StartsWith(Directory, StringComparison.Ordinal) ? target.Name[Directory.Length..] : target.Name;
        if (!StartRequest.IsPrivatePath(path))
        {
            throw ProcessRequest.Rejected(field,
                $"{name}: target '{target.Name}' is not under {Directory}, the only location for these files; the other "
                + "directories belong to the host");
        }
        return new PrivateFile(
            path, data.ToArray(), Owner(field, name, target.Uid), Owner(field, name, target.Gid),
            target.Mode == 0 ? 0x124u : target.Mode & 0x1FF);
    }

    private static uint Owner(string field, string name, string id) =>
        id.Length == 0
            ? StartRequest.TaskOwnId
            : HostUsers.Id(id) ?? throw ProcessRequest.Rejected(field, $"{name}: owner '{id}' is not a number below 4294967295");
}
