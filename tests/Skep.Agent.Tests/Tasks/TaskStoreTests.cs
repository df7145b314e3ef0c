using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Agent.Tasks;

namespace Skep.Agent.Tests.Tasks;

public sealed class TaskStoreTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-agent-store-").FullName;

    private string Path => System.IO.Path.Combine(_directory, "tasks");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private TaskStore Open() => TaskStore.Open(_directory, NullLogger.Instance);

    private static SwarmTask Task(string id, TaskState state = TaskState.Assigned) =>
        new() { Id = id, ServiceId = "s", Status = new TaskStatus { State = state } };

    private IReadOnlyList<(string Id, TaskState State)> Read()
    {
        var tasks = new Dictionary<string, SwarmTask>();
        TaskRecords.Read(File.ReadAllBytes(Path), Path, tasks);
        return [.. tasks.Values.Select(t => (t.Id, t.Status.State)).OrderBy(t => t.Id, StringComparer.Ordinal)];
    }

    [Fact]
    public async Task Tasks_come_back_with_their_last_status()
    {
        await using (TaskStore store = Open())
        {
            await store.PutAsync([Task("a"), Task("b"), Task("c")], [], CancellationToken.None);
            await store.PutStatusAsync("a", new TaskStatus { State = TaskState.Running, Message = "started" }, CancellationToken.None);
            await store.PutAsync([], ["b"], CancellationToken.None);
        }

        await using TaskStore again = Open();
        Assert.Equal([("a", TaskState.Running), ("c", TaskState.Assigned)], again.Tasks.Select(t => (t.Id, t.Status.State)).Order());
    }

    [Fact]
    public async Task A_task_that_is_assigned_again_keeps_its_status()
    {
        await using (TaskStore store = Open())
        {
            await store.PutAsync([Task("a")], [], CancellationToken.None);
            await store.PutStatusAsync("a", new TaskStatus { State = TaskState.Running }, CancellationToken.None);
            await store.PutAsync([Task("a")], [], CancellationToken.None);
        }

        await using TaskStore again = Open();
        Assert.Equal(TaskState.Running, Assert.Single(again.Tasks).Status.State);
    }

    [Fact]
    public async Task If_the_file_cannot_be_rewritten_the_change_fails_and_the_next_one_succeeds()
    {
        await using TaskStore store = Open();
        await store.PutAsync([Task("a")], [], CancellationToken.None);
        string inTheWay = System.IO.Path.Combine(_directory, ".tasks.new");
        Directory.CreateDirectory(inTheWay);
        await Assert.ThrowsAsync<IOException>(async () =>
        {
            // The file is written again once it is mostly history.
            for (int i = 0; i < 1_000; i++)
            {
                await store.PutAsync([new SwarmTask { Id = "a", ServiceId = new string('x', 10_000) }], [], CancellationToken.None)
                    .WaitAsync(TimeSpan.FromSeconds(30));
            }
        });

        Directory.Delete(inTheWay);
        await store.PutAsync([Task("b")], [], CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["a", "b"], Read().Select(t => t.Id));
    }

    [Fact]
    public async Task A_file_that_cannot_be_rewritten_still_opens_with_its_tasks()
    {
        await using (TaskStore before = Open())
        {
            await before.PutAsync([Task("a")], [], CancellationToken.None);
        }
        DirectoryInfo obstacle = Directory.CreateDirectory(System.IO.Path.Combine(_directory, ".tasks.new"));

        await using TaskStore store = Open();

        Assert.Equal("a", Assert.Single(store.Tasks).Id);
        obstacle.Delete();
        await store.PutAsync([Task("b")], [], CancellationToken.None);
        Assert.Equal(["a", "b"], Read().Select(t => t.Id));
    }

    [Fact]
    public async Task An_assigned_task_is_on_disk_once_the_call_returns()
    {
        await using TaskStore store = Open();
        await store.PutAsync([Task("a")], [], CancellationToken.None);
        Assert.Equal([("a", TaskState.Assigned)], Read());
    }

    [Fact]
    public async Task An_incomplete_record_is_truncated_wherever_it_ends()
    {
        await using (TaskStore store = Open())
        {
            await store.PutAsync([Task("a")], [], CancellationToken.None);
            await store.PutAsync([Task("b")], [], CancellationToken.None);
        }

        byte[] whole = await File.ReadAllBytesAsync(Path);
        int without = whole.Length - TaskRecords.Given(Task("b")).Length;
        for (int length = without; length < whole.Length; length++)
        {
            await File.WriteAllBytesAsync(Path, whole[..length]);
            await using (TaskStore cut = Open())
            {
                Assert.Equal("a", Assert.Single(cut.Tasks).Id);
                await cut.PutAsync([Task("c")], [], CancellationToken.None);
            }

            Assert.Equal(["a", "c"], Read().Select(t => t.Id));
        }
    }

    [Fact]
    public async Task Corruption_before_the_end_is_refused_with_file_and_offset()
    {
        await using (TaskStore store = Open())
        {
            await store.PutAsync([Task("a"), Task("b")], [], CancellationToken.None);
        }

        byte[] bytes = await File.ReadAllBytesAsync(Path);
        bytes[TaskRecords.HeaderSizeBytes + 12] ^= 1;
        await File.WriteAllBytesAsync(Path, bytes);
        InvalidDataException refused = Assert.Throws<InvalidDataException>(() => Open());
        Assert.Contains($"{Path} is corrupt at offset 8", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_of_another_format_is_refused()
    {
        await File.WriteAllTextAsync(Path, "something else");
        Assert.Contains("not a task file", Assert.Throws<InvalidDataException>(() => Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_records_are_dropped_when_they_exceed_the_current_ones()
    {
        await using (TaskStore store = Open())
        {
            await store.PutAsync([Task("a")], [], CancellationToken.None);
            var status = new TaskStatus { State = TaskState.Running, Message = new string('x', 4096) };
            for (int i = 0; i < 2000; i++)
            {
                await store.PutStatusAsync("a", status, CancellationToken.None);
            }

            await store.PutAsync([Task("b")], [], CancellationToken.None);
            Assert.InRange(new FileInfo(Path).Length, 1, 6 * 1024 * 1024);
        }

        Assert.Equal([("a", TaskState.Running), ("b", TaskState.Assigned)], Read());
    }

    [Fact]
    public async Task A_thousand_tasks_are_stored_with_the_last_of_their_statuses()
    {
        await using TaskStore store = Open();
        var tasks = Enumerable.Range(0, 1000).Select(i => Task($"t{i}")).ToList();
        await store.PutAsync(tasks, [], CancellationToken.None);
        foreach (TaskState state in new[] { TaskState.Preparing, TaskState.Ready, TaskState.Starting, TaskState.Running })
        {
            foreach (SwarmTask? task in tasks)
            {
                await store.PutStatusAsync(task.Id, new TaskStatus { State = state }, CancellationToken.None);
            }
        }

        await store.PutAsync([Task("last")], [], CancellationToken.None);
        Assert.Equal(1001, Read().Count);
        Assert.Equal(1000, Read().Count(static task => task.State == TaskState.Running));
    }
}
