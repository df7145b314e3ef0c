using Skep.Mesos.Operators;

namespace Skep.Offers.Core;

/// <summary>The subscribers of the operator API.</summary>
internal sealed class Watchers
{
    /// <summary>A further subscriber replaces the oldest.</summary>
    public const int Max = 1_000;

    private readonly List<EventStream> _streams = [];

    /// <summary>Whether there is a subscriber, so that building an event is worthwhile.</summary>
    public bool Listen => _streams.Count > 0;

    public void Add(EventStream stream)
    {
        _streams.RemoveAll(static s => s.IsEnded);
        if (_streams.Count == Max)
        {
            _streams[0].Abort();
        }
        _streams.Add(stream);
    }

    public void Send(OperatorEvent message)
    {
        _streams.RemoveAll(static s => s.IsEnded);
        _streams.ForEach(stream => stream.Send(message));
    }

    public void EndAll() => _streams.ForEach(static stream => stream.End());
}
