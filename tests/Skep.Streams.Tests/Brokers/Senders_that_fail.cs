using Skep.Kafka;
using Skep.Streams.Brokers;

namespace Skep.Streams.Tests.Brokers;

public sealed class Senders_that_fail
{
    [Fact]
    public void Report_an_unexpected_exception_and_close_their_connection()
    {
        var reported = new List<Exception>();
        var sender = new Failing { OnUnexpected = reported.Add };

        sender.Send();

        Assert.IsType<KafkaFormatException>(Assert.Single(reported));
        Assert.True(sender.IsBroken);
    }

    private sealed class Failing() : FrameSender(Stream.Null)
    {
        public bool IsBroken { get; private set; }

        protected override void Fill(KafkaWriter writer) => throw new KafkaFormatException("a batch has format 52");

        protected override void OnBroken() => IsBroken = true;
    }
}
