namespace Skep.Simulation;

/// <summary>
/// Whether a register's history can be put into one order in which every operation takes place between its call and its
/// response. Wing and Gong's search, with Lowe's memory of what was tried: the set of operations done and the value then.
/// </summary>
internal static class LinearizabilityChecker
{
    public const int MaxOperations = 128;

    public static bool IsLinearizable(IReadOnlyList<Operation> history)
    {
        // A write without a response that nobody read may as well never have happened.
        var read = history.Where(o => !o.IsPut).Select(o => o.Value).ToHashSet();
        Operation[] operations = history.Where(o => o.IsPut ? o.Ended is not null || read.Contains(o.Value) : o.Ended is not null)
            .OrderBy(o => o.Began).ToArray();
        if (operations.Length > MaxOperations)
        {
            throw new ArgumentException(
                $"{operations.Length} operations on one register, expected at most {MaxOperations}", nameof(history));
        }

        UInt128 required = UInt128.Zero;
        for (int i = 0; i < operations.Length; i++)
        {
            required |= operations[i].Ended is null ? 0 : UInt128.One << i;
        }

        var tried = new HashSet<(UInt128 Done, int Value)>();
        var open = new Stack<(UInt128 Done, int Value)>();
        open.Push((0, 0));
        while (open.TryPop(out (UInt128 Done, int Value) state))
        {
            if ((required & ~state.Done) == 0)
            {
                return true;
            }

            // What is first among the rest was called before any of the rest returned.
            long firstEnd = long.MaxValue;
            for (int i = 0; i < operations.Length && operations[i].Began < firstEnd; i++)
            {
                if ((state.Done >> i & 1) == 0)
                {
                    firstEnd = Math.Min(firstEnd, operations[i].Ended ?? long.MaxValue);
                }
            }

            for (int i = 0; i < operations.Length && operations[i].Began < firstEnd; i++)
            {
                Operation operation = operations[i];
                if ((state.Done >> i & 1) == 0 && (operation.IsPut || operation.Value == state.Value))
                {
                    (UInt128, int Value) next = (state.Done | UInt128.One << i, operation.Value);
                    if (tried.Add(next))
                    {
                        open.Push(next);
                    }
                }
            }
        }

        return false;
    }
}
