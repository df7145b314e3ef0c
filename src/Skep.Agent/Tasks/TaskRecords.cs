using System.Buffers.Binary;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Linux;
using Skep.Specs;

namespace Skep.Agent.Tasks;

/// <summary>
/// The format of the file with a node's tasks; numbers are little-endian. A header of 8 bytes (<c>SKEPTSK</c> and the format's number) is
/// followed by records: length of the payload (4 bytes), CRC-32C of kind and payload (4), kind (1), payload. A record contains a new task,
/// a new status, or a removal; the last record for a task is valid.
/// </summary>
internal static class TaskRecords
{
    public const int HeaderSizeBytes = 8;
    public const int MaxPayloadSizeBytes = 16 * 1024 * 1024;
    private const int PrefixSizeBytes = 9;

    public enum Kind : byte
    {
        Task = 1,
        Status = 2,
        Removed = 3,

        /// <summary>
        /// A task that 0.3.0 would harm, so it must not start on this file. It would delete a kept volume of the image with the container,
        /// and end an attachment whose address is in use.
        /// </summary>
        GuardedTask = 4,
    }

    public static ReadOnlySpan<byte> Header => "SKEPTSK\x01"u8;

    public static byte[] Given(SwarmTask task)
    {
        bool isGuarded = task.Spec?.Attachment is not null || task.Spec?.Container?.Mounts.Any(ImageVolumes.IsOne) == true;
        return Frame(isGuarded ? Kind.GuardedTask : Kind.Task, task.ToByteArray());
    }

    /// <summary>Whether a frame keeps an earlier release from reading the file.</summary>
    public static bool BarsDowngrade(byte[] frame) => (Kind)frame[8] == Kind.GuardedTask;

    public static byte[] StatusOf(string taskId, TaskStatus status) => Frame(
        Kind.Status,
        new UpdateTaskStatusRequest.Types.TaskStatusUpdate { TaskId = taskId, Status = status }.ToByteArray());

    public static byte[] Removed(string taskId) => Frame(Kind.Removed, Encoding.UTF8.GetBytes(taskId));

    /// <summary>Reads all records into <paramref name="tasks"/>; returns the length of the intact part.</summary>
    /// <exception cref="InvalidDataException">The file has another format, or a record before the last one is corrupt.</exception>
    public static int Read(ReadOnlySpan<byte> file, string path, Dictionary<string, SwarmTask> tasks)
    {
        if (file.Length < HeaderSizeBytes)
        {
            return 0;
        }

        if (!file[..HeaderSizeBytes].SequenceEqual(Header))
        {
            throw new InvalidDataException($"{path} is not a task file in format {Header[^1]}; move it away to start without tasks");
        }

        int at = HeaderSizeBytes;
        while (file.Length - at >= PrefixSizeBytes)
        {
            uint size = BinaryPrimitives.ReadUInt32LittleEndian(file[at..]);
            long end = at + PrefixSizeBytes + (long)size;
            if (end > file.Length)
            {
                break;
            }

            var kind = (Kind)file[at + 8];
            ReadOnlySpan<byte> payload = file[(at + PrefixSizeBytes)..(int)end];
            if (Crc32C.Compute(file[(at + 8)..(int)end]) != BinaryPrimitives.ReadUInt32LittleEndian(file[(at + 4)..]))
            {
                // After a crash, the end of the file may have its new length but contain only zeros. If other data follows, the file is
                // corrupt.
                if (end == file.Length || file[at..].IndexOfAnyExcept((byte)0) < 0)
                {
                    break;
                }

                throw new InvalidDataException($"{path} is corrupt at offset {at}; move it away to start without tasks");
            }

            Apply(kind, payload, tasks, path, at);
            at = (int)end;
        }

        return at;
    }

    private static void Apply(Kind kind, ReadOnlySpan<byte> payload, Dictionary<string, SwarmTask> tasks, string path, int at)
    {
        switch (kind)
        {
            case Kind.Task or Kind.GuardedTask:
                SwarmTask task = SwarmTask.Parser.ParseFrom(payload);
                if (tasks.TryGetValue(task.Id, out SwarmTask? before))
                {
                    task.Status = before.Status;
                }

                tasks[task.Id] = task;
                break;
            case Kind.Status:
                UpdateTaskStatusRequest.Types.TaskStatusUpdate update =
                    UpdateTaskStatusRequest.Types.TaskStatusUpdate.Parser.ParseFrom(payload);
                if (tasks.TryGetValue(update.TaskId, out SwarmTask? known))
                {
                    known.Status = update.Status;
                }

                break;
            case Kind.Removed:
                tasks.Remove(Encoding.UTF8.GetString(payload));
                break;
            default:
                throw new InvalidDataException(
                    $"{path} contains a record of unknown kind {(byte)kind} at offset {at}: perhaps a newer version wrote it");
        }
    }

    private static byte[] Frame(Kind kind, byte[] payload)
    {
        if (payload.Length > MaxPayloadSizeBytes)
        {
            throw new InvalidDataException($"a task of {payload.Length} bytes is larger than {MaxPayloadSizeBytes}");
        }

        byte[] frame = new byte[PrefixSizeBytes + payload.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
        frame[8] = (byte)kind;
        payload.CopyTo(frame, PrefixSizeBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(4), Crc32C.Compute(frame.AsSpan(8)));
        return frame;
    }
}
