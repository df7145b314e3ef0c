using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Skep.Bench.Shared;

namespace Skep.Bench.Raft;

/// <summary>Skep's Raft members, with mTLS between them and to the client.</summary>
internal sealed class Ours(string parent, int members, string machine = "names") : Contender
{
    public Processes Processes { get; } = new(parent, members, machine);

    public override string Name => "Skep";

    public override double CpuSeconds => Processes.CpuSeconds;

    public override int ConnectionsFor(int outstanding) => 1;

    public override ValueTask DisposeAsync() => Processes.DisposeAsync();

    protected override Task<int?> FindLeaderAsync(CancellationToken ct)
    {
        foreach (int port in Processes.ClientPorts)
        {
            try
            {
                using Pipe pipe = Open(port);
                var command = new ArrayBufferWriter<byte>();
                pipe.Encode(command, 0);
                pipe.Stream.Write(command.WrittenSpan);
                byte[] answer = new byte[OurPipe.AnswerSizeBytes];
                pipe.Stream.ReadExactly(answer);
                if (answer[^1] == 1)
                {
                    return Task.FromResult<int?>(port);
                }
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                // Not up yet, or stopped.
            }
        }

        return Task.FromResult<int?>(null);
    }

    protected override Pipe Open(int port)
    {
        X509Certificate2 own = Certificates.Read(Processes.Directory, 0);
        return new OurPipe(Certificates.Client(Loopback.Connect(port), Processes.Directory, own));
    }

    /// <summary>Fixed-size commands with a four-byte number. The response repeats the number, followed by a success byte.</summary>
    private sealed class OurPipe(Stream stream) : Pipe(stream)
    {
        public const int AnswerSizeBytes = 5;

        private int _object;

        public override void Encode(IBufferWriter<byte> output, int slot)
        {
            Span<byte> command = output.GetSpan(CommandSizeBytes)[..CommandSizeBytes];
            command.Clear();
            BinaryPrimitives.WriteInt32LittleEndian(command, slot);
            BinaryPrimitives.WriteInt32LittleEndian(command[ObjectTable.NumberAt..], _object++);
            output.Advance(CommandSizeBytes);
        }

        public override int Decode(ReadOnlySpan<byte> received, List<int> answered, IBufferWriter<byte> replies)
        {
            int at = 0;
            for (; received.Length - at >= AnswerSizeBytes; at += AnswerSizeBytes)
            {
                if (received[at + 4] == 0)
                {
                    throw new IOException("the member does not lead any more");
                }

                answered.Add(BinaryPrimitives.ReadInt32LittleEndian(received[at..]));
            }

            return at;
        }
    }
}
