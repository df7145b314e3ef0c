using System.Globalization;
using System.Text;
using Skep.Simulation;

namespace Skep.Raft.Tests.Host;

/// <summary>
/// The process that the tests kill: many callers propose without pause, and each index that was acknowledged is
/// printed with its command, after the acknowledgement.
/// </summary>
internal static class AppendingChild
{
    public const string Argument = "--append-until-killed";
    private const int Callers = 16;

    public static SoloOptions Options(string directory) => new()
    {
        Directory = directory,
        DataKey = TestKeys.DataKey,
        Member = new RaftMember(7, ""),
        SegmentSizeBytes = 256 * 1024,
        SnapshotEveryEntries = 2_000,
        KeepEntries = 100,
    };

    public static async Task<int> RunAsync(string directory)
    {
        await using Solo group = await Solo.OpenAsync(Options(directory), new CommandList());
        using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
        var gate = new Lock();
        string run = Guid.NewGuid().ToString("N");
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(async () =>
        {
            for (int i = 0; ; i++)
            {
                string command = $"{run}/{caller}/{i}";
                ulong index = await group.ProposeAsync(Encoding.ASCII.GetBytes(command));
                lock (gate)
                {
                    output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{index} {command}"));
                }
            }
        })));
        return 0;
    }
}
