using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Skep.Bench.Shared;
using Skep.Linux;
using Skep.Raft;

namespace Skep.Bench.Raft;

/// <summary>One member: a port for its peers and one for clients.</summary>
internal static class MemberProcess
{
    public const ulong SnapshotEveryEntries = 1_000_000;

    public static async Task RunAsync(string directory, ulong id, string machine, int[] ports)
    {
        int members = ports.Length / 2;
        using X509Certificate2 own = Certificates.Read(directory, id);
        var seen = new SeenWrites();
        IStateMachine state = machine == "objects" ? new ObjectTable() : seen;
        RaftMember[] founders = [.. Enumerable.Range(0, members).Select(i => new RaftMember((ulong)i + 1, $"127.0.0.1:{ports[i]}"))];
        await using RaftHost host = await RaftHost.OpenAsync(new RaftHostOptions
        {
            Directory = Path.Combine(directory, $"log-{id}"),
            DataKey = new byte[32],
            Member = founders[id - 1],
            Dial = async (to, ct) => await Certificates.ClientAsync(
                new NetworkStream(await Loopback.ConnectAsync(int.Parse(to.Address.Split(':')[1]), ct), ownsSocket: true), directory, own,
                ct),
        });
        await using ReplicaGroup group = await host.OpenGroupAsync(
            new ReplicaGroupOptions
            {
                GroupId = 1,
                BootstrapMembers = founders,
                SnapshotEveryEntries = SnapshotEveryEntries,
                SnapshotEverySizeBytes = long.MaxValue,
            },
            state);
        Task peers = ListenAsync(
            ports[id - 1], directory, own, stream => host.ServeAsync(stream, Certificates.PeerOf(stream), CancellationToken.None));
        Task clients = ListenAsync(ports[members + (int)id - 1], directory, own, stream => ServeAsync(stream, group, seen));
        Task figures = MemberFigures.WriteAsync(directory, id);
        await Task.WhenAny(peers, clients, figures, group.Completion);
    }

    private static async Task ListenAsync(int port, string directory, X509Certificate2 own, Func<System.Net.Security.SslStream, Task> serve)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        while (true)
        {
            Socket socket = await listener.AcceptSocketAsync();
            socket.NoDelay = true;
            PromptSocket.TryMake(socket);
            _ = Task.Run(async () =>
            {
                try
                {
                    await serve(
                        await Certificates.ServerAsync(
                            new NetworkStream(socket, ownsSocket: true), directory, own, CancellationToken.None));
                }
                catch (Exception e) when (e is IOException or System.Security.Authentication.AuthenticationException)
                {
                    // The peer disconnected.
                }
            });
        }
    }

    // Fixed-size commands with a four-byte number. The response repeats the number; a fifth byte reports success, or for a query whether
    // the key exists. Commands that arrive together get one batch of responses.
    private static async Task ServeAsync(Stream stream, ReplicaGroup group, SeenWrites seen)
    {
        var answers = new AnswerWriter(stream);
        byte[] received = new byte[64 * 1024];
        int have = 0;
        while (await stream.ReadAsync(received.AsMemory(have)) is > 0 and var read)
        {
            have += read;
            int at = 0;
            var proposals = new List<(int Number, Task Proposal)>(have / Pipe.CommandSizeBytes);
            for (; have - at >= Pipe.CommandSizeBytes; at += Pipe.CommandSizeBytes)
            {
                ReadOnlyMemory<byte> command = received.AsMemory(at, Pipe.CommandSizeBytes);
                if (SeenWrites.IsQuestion(command.Span))
                {
                    _ = ReadAsync(group, seen, command.ToArray(), answers);
                }
                else
                {
                    proposals.Add((BinaryPrimitives.ReadInt32LittleEndian(command.Span), group.EnqueueAsync(command)));
                }
            }

            group.ProposeQueued();
            _ = AnswerAsync(proposals, answers);
            received.AsSpan(at, have - at).CopyTo(received);
            have -= at;
        }
    }

    private static async Task ReadAsync(ReplicaGroup group, SeenWrites seen, byte[] command, AnswerWriter answers)
    {
        Task read = group.ReadIndexAsync();
        await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        answers.Write([(BinaryPrimitives.ReadInt32LittleEndian(command), read.IsCompletedSuccessfully && seen.Has(command))]);
    }

    private static async Task AnswerAsync(List<(int Number, Task Proposal)> proposals, AnswerWriter answers)
    {
        // Commands commit in order, so wait for the last one first. A client retries rejected commands on another member.
        for (int i = proposals.Count - 1; i >= 0; i--)
        {
            await proposals[i].Proposal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        answers.Write(proposals.Select(static p => (p.Number, p.Proposal.IsCompletedSuccessfully)));
    }
}
