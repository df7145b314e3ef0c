namespace Skep.Display.Filter;

/// <summary>What happens to a request.</summary>
internal enum Verdict
{
    /// <summary>The server gets it.</summary>
    Pass,

    /// <summary>The server gets a request that does nothing. For requests without a reply.</summary>
    DoNothing,

    /// <summary>The server gets a request that causes an error. For requests with a reply.</summary>
    Refuse,
}

/// <summary>Whose resources a field may name.</summary>
internal enum Owner
{
    Task,

    /// <summary>The task's, or a root window.</summary>
    TaskOrRoot,
}

/// <summary>A field with the id of a resource. An id of somebody else's resource is replaced by 0, which the server refuses.</summary>
/// <param name="Owner">Whose resources it may name.</param>
internal readonly record struct IdField(int Offset, Owner Owner = Owner.Task);

/// <summary>The rule for one kind of request.</summary>
/// <param name="Verdict">What happens to it.</param>
/// <param name="Ids">The fields that are checked.</param>
internal sealed record RequestRule(Verdict Verdict, params IdField[] Ids)
{
    public static readonly RequestRule Pass = new(Verdict.Pass);
    public static readonly RequestRule DoNothing = new(Verdict.DoNothing);
    public static readonly RequestRule Refuse = new(Verdict.Refuse);

    public static RequestRule Own(params int[] offsets) => new(Verdict.Pass, [.. offsets.Select(static o => new IdField(o))]);

    public static RequestRule OwnOrRoot(int offset) => new(Verdict.Pass, new IdField(offset, Owner.TaskOrRoot));
}
