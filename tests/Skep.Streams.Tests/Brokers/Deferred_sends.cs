using Skep.Streams.Sending;

namespace Skep.Streams.Tests.Brokers;

public sealed class Deferred_sends
{
    private readonly Connection _connection = new();

    [Fact]
    public void Happen_once_when_the_scope_ends()
    {
        using (Outgoing.Defer())
        {
            Outgoing.Add(_connection);
            Outgoing.Add(_connection);
            Assert.Equal(0, _connection.Sends);
        }

        Assert.Equal(1, _connection.Sends);
    }

    [Fact]
    public void Happen_when_an_exception_ends_the_scope()
    {
        void Fail()
        {
            using var outgoing = Outgoing.Defer();
            Outgoing.Add(_connection);
            throw new IOException("the disk has failed");
        }

        Assert.Throws<IOException>(Fail);

        Assert.Equal(1, _connection.Sends);
    }

    [Fact]
    public void Allocate_nothing()
    {
        void Send()
        {
            using var outgoing = Outgoing.Defer();
            Outgoing.Add(_connection);
        }

        Send();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Send();

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private sealed class Connection : ISender
    {
        public int Sends { get; private set; }

        public void Send() => Sends++;
    }
}
