namespace Skep.Raft;

/// <summary>
/// Completes proposals. Their continuations run on another thread than the group's, and all of a turn's are dispatched together: a thread
/// switch for each would dominate the cost of a proposal. A few short continuations run on the group's own thread.
/// </summary>
internal sealed class ProposalResults
{
    /// <summary>A blocking continuation delays at most this many others.</summary>
    private const int MaxTogether = 512;

    /// <summary>More than this many are completed on another thread.</summary>
    private const int Few = 4;

    private Together? _together;

    public void Add(Proposal proposal, ulong index) => Add(proposal, index, null);

    public void Add(Proposal proposal, Exception error) => Add(proposal, 0, error);

    /// <summary>Completes the proposals that were added.</summary>
    public void Release()
    {
        if (_together is { } together)
        {
            _together = null;
            if (together.IsBrief && together.Results.Count <= Few)
            {
                together.Execute();
                return;
            }

            ThreadPool.UnsafeQueueUserWorkItem(together, preferLocal: true);
        }
    }

    private void Add(Proposal proposal, ulong index, Exception? error)
    {
        _together ??= new Together();
        _together.Results.Add((proposal, index, error));
        _together.IsBrief &= proposal.IsAwaitedBriefly;
        if (_together.Results.Count == MaxTogether)
        {
            Release();
        }
    }

    private sealed class Together : IThreadPoolWorkItem
    {
        public List<(Proposal Proposal, ulong Index, Exception? Error)> Results { get; } = [];

        public bool IsBrief { get; set; } = true;

        public void Execute()
        {
            foreach ((Proposal proposal, ulong index, Exception? error) in Results)
            {
                if (error is null)
                {
                    proposal.TrySetResult(index);
                }
                else
                {
                    proposal.TrySetException(error);
                }
            }
        }
    }
}
