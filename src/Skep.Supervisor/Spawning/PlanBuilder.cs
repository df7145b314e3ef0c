using System.Globalization;
using System.Text;
using Skep.Supervisor.Native;
using Skep.Supervisor.Protocol;

namespace Skep.Supervisor.Spawning;

/// <summary>Converts a request to the plan that the child reads.</summary>
internal static unsafe class PlanBuilder
{
    public const string SecretsDirectory = "/run/secrets";

    private const int DefaultSoftFiles = 1024;
    private const string DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    /// <param name="arena">Provides the memory for the plan.</param>
    /// <param name="uid">The user id of the task.</param>
    /// <param name="gid">The group id of the task.</param>
    /// <param name="lastCapability">The highest capability that this kernel supports.</param>
    public static ChildPlan* Build(Arena arena, StartRequest request, uint uid, uint gid, int lastCapability)
    {
        var plan = (ChildPlan*)arena.Take((nuint)sizeof(ChildPlan));
        plan->Uid = uid;
        plan->Gid = gid;
        plan->SetIds = Libc.GetEUid() == 0 ? (byte)1 : (byte)0;
        plan->GroupCount = request.Groups.Count;
        plan->Groups = (uint*)arena.Take((nuint)(sizeof(uint) * request.Groups.Count));
        for (int i = 0; i < request.Groups.Count; i++)
        {
            plan->Groups[i] = request.Groups[i];
        }
        plan->Capabilities = request.Capabilities;
        plan->LastCapability = lastCapability;
        plan->Directory = arena.Text(request.Directory);
        plan->Argv = arena.Texts(request.Argv);
        plan->Env = arena.Texts(request.Env);
        plan->Candidates = arena.Texts(Candidates(request));
        plan->ReadOnlyRoot = request.ReadOnlyRoot ? (byte)1 : (byte)0;
        plan->OwnMounts = request.ReadOnlyRoot || request.Mounts.Count > 0 || request.Files.Count > 0 ? (byte)1 : (byte)0;
        if (request.Hostname.Length > 0)
        {
            plan->Hostname = arena.Text(request.Hostname);
            plan->HostnameLength = Encoding.UTF8.GetByteCount(request.Hostname);
        }
        if (request.OomScoreAdj != 0)
        {
            string text = request.OomScoreAdj.ToString(CultureInfo.InvariantCulture);
            plan->OomScoreAdj = arena.Text(text);
            plan->OomScoreAdjLength = text.Length;
        }
        Limits(arena, plan, request);
        Mounts(arena, plan, request);
        Files(arena, plan, request, uid, gid);
        return plan;
    }

    /// <summary>The possible paths of an executable, in order.</summary>
    public static IReadOnlyList<string> Candidates(StartRequest request)
    {
        string program = request.Argv[0];
        if (program.Contains('/', StringComparison.Ordinal))
        {
            return [program];
        }
        string path = DefaultPath;
        foreach (string variable in request.Env)
        {
            if (variable.StartsWith("PATH=", StringComparison.Ordinal))
            {
                path = variable[5..];
            }
        }
        var candidates = new List<string>();
        foreach (string directory in path.Split(':', StringSplitOptions.RemoveEmptyEntries))
        {
            candidates.Add(directory + "/" + program);
        }
        return candidates;
    }

    private static void Limits(Arena arena, ChildPlan* plan, StartRequest request)
    {
        // First the limit on open files for every task: the supervisor has raised its own, and the task must not inherit that.
        plan->LimitCount = request.ResourceLimits.Count + 1;
        plan->Limits = (LimitStep*)arena.Take((nuint)(sizeof(LimitStep) * plan->LimitCount));
        RLimit own;
        _ = Libc.GetRLimit(Consts.RLimitNoFile, &own);
        plan->Limits[0] = new LimitStep
        {
            Resource = Consts.RLimitNoFile,
            Limit = new RLimit { Soft = Math.Min(DefaultSoftFiles, own.Hard), Hard = own.Hard },
        };
        for (int i = 0; i < request.ResourceLimits.Count; i++)
        {
            ResourceLimit limit = request.ResourceLimits[i];
            plan->Limits[i + 1] = new LimitStep
            {
                Resource = limit.Resource,
                Limit = new RLimit { Soft = limit.Soft, Hard = limit.Hard },
            };
        }
    }

    private static void Mounts(Arena arena, ChildPlan* plan, StartRequest request)
    {
        plan->MountCount = request.Mounts.Count;
        plan->Mounts = (MountStep*)arena.Take((nuint)(sizeof(MountStep) * request.Mounts.Count));
        for (int i = 0; i < request.Mounts.Count; i++)
        {
            TaskMount mount = request.Mounts[i];
            bool tmpfs = mount.Source.Length == 0;
            string mode = Convert.ToString(mount.Mode & 0xFFF, 8);
            plan->Mounts[i] = new MountStep
            {
                Source = arena.Text(tmpfs ? "tmpfs" : mount.Source),
                Target = arena.Text(mount.Target),
                Type = arena.Text(tmpfs ? "tmpfs" : ""),
                Flags = tmpfs
                    ? Consts.MountNoSuid | Consts.MountNoDev
                    : Consts.MountBind | (mount.Recursive ? Consts.MountRecursive : 0),
                Data = tmpfs
                    ? arena.Text($"mode={mode}" + (mount.SizeBytes > 0 ? $",size={mount.SizeBytes}" : ""))
                    : null,
                ReadOnlyAfter = mount.ReadOnly ? (byte)1 : (byte)0,
                Recursive = mount.Recursive ? (byte)1 : (byte)0,
            };
        }
    }

    private static void Files(Arena arena, ChildPlan* plan, StartRequest request, uint uid, uint gid)
    {
        if (request.Files.Count == 0)
        {
            return;
        }
        var steps = new List<FileStep>();
        var directories = new HashSet<string>(StringComparer.Ordinal);
        long size = 0;
        foreach (PrivateFile file in request.Files)
        {
            for (int slash = file.Path.IndexOf('/', StringComparison.Ordinal); slash >= 0;
                slash = file.Path.IndexOf('/', slash + 1))
            {
                string directory = file.Path[..slash];
                if (directories.Add(directory))
                {
                    steps.Add(new FileStep { Path = arena.Text(SecretsDirectory + "/" + directory) });
                }
            }
            steps.Add(new FileStep
            {
                Path = arena.Text(SecretsDirectory + "/" + file.Path),
                Data = arena.Data(file.Data),
                Length = file.Data.Length,
                Uid = file.Uid == StartRequest.TaskOwnId ? uid : file.Uid,
                Gid = file.Gid == StartRequest.TaskOwnId ? gid : file.Gid,
                Mode = file.Mode & 0xFFF,
            });
            // A tmpfs allocates whole pages.
            size += ((file.Data.Length / Environment.SystemPageSize) + 1) * Environment.SystemPageSize;
        }
        plan->FileCount = steps.Count;
        plan->Files = (FileStep*)arena.Take((nuint)(sizeof(FileStep) * steps.Count));
        for (int i = 0; i < steps.Count; i++)
        {
            plan->Files[i] = steps[i];
        }
        plan->SecretsDirectory = arena.Text(SecretsDirectory);
        // Inodes and directories need pages of their own.
        plan->SecretsData = arena.Text($"mode=0755,size={size + ((steps.Count + 4L) * Environment.SystemPageSize)}");
    }
}
