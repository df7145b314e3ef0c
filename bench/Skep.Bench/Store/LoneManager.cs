using Skep.Raft;

namespace Skep.Bench.Store;

/// <summary>The log of a single manager.</summary>
internal static class LoneManager
{
    public static Task<RaftHost> OpenLogAsync(string directory) => RaftHost.OpenAsync(
        new RaftHostOptions
        {
            Directory = Path.Combine(directory, "raft"),
            DataKey = new byte[32],
            Member = new(1, ""),
            Dial = static (member, _) => Task.FromException<Stream>(new IOException($"nobody is at {member.Address}")),
        });
}
