using CsCheck;

namespace Skep.Testing;

/// <summary>
/// Property tests whose inputs follow from <see cref="Seeds.First"/>. CsCheck's own <c>Sample</c> draws new inputs in
/// every run: its <c>seed</c> fixes only the first.
/// </summary>
public static class Properties
{
    private const int Iterations = 100;

    /// <summary>Asserts on each input. A failure is shrunk and names a seed, which CsCheck_Seed=SEED replays.</summary>
    public static void ForAll<T>(this Gen<T> inputs, Action<T> assert, int iter = Iterations)
    {
        PCG random = Check.Seed is { } replayed ? PCG.Parse(replayed) : new PCG(1, (ulong)Seeds.First);
        for (int i = 0; i < iter; i++)
        {
            ulong state = random.State;
            T input = inputs.Generate(random, null, out _);
            try
            {
                assert(input);
            }
            catch (Exception e)
            {
                // CsCheck starts at this input, looks for smaller ones that fail too, and throws.
                string seed = random.ToString(state);
                inputs.Sample(assert, seed: seed, iter: iter, threads: 1);
                throw new InvalidOperationException(
                    $"The input of CsCheck_Seed={seed} failed, but passed a second time: {Check.Print(input)}", e);
            }
        }
    }

    public static void ForAll<T>(this Gen<T> inputs, Func<T, bool> holds, int iter = Iterations) =>
        inputs.ForAll(input => Assert.True(holds(input)), iter);

    public static void ForAll<T1, T2>(this Gen<(T1, T2)> inputs, Action<T1, T2> assert, int iter = Iterations) =>
        inputs.ForAll(t => assert(t.Item1, t.Item2), iter);

    public static void ForAll<T1, T2>(this Gen<(T1, T2)> inputs, Func<T1, T2, bool> holds, int iter = Iterations) =>
        inputs.ForAll(t => holds(t.Item1, t.Item2), iter);

    public static void ForAll<T1, T2, T3>(this Gen<(T1, T2, T3)> inputs, Action<T1, T2, T3> assert, int iter = Iterations) =>
        inputs.ForAll(t => assert(t.Item1, t.Item2, t.Item3), iter);

    public static void ForAll<T1, T2, T3>(this Gen<(T1, T2, T3)> inputs, Func<T1, T2, T3, bool> holds, int iter = Iterations) =>
        inputs.ForAll(t => holds(t.Item1, t.Item2, t.Item3), iter);

    public static void ForAll<T1, T2, T3, T4>(
        this Gen<(T1, T2, T3, T4)> inputs, Action<T1, T2, T3, T4> assert, int iter = Iterations) =>
        inputs.ForAll(t => assert(t.Item1, t.Item2, t.Item3, t.Item4), iter);

    public static void ForAll<T1, T2, T3, T4, T5>(
        this Gen<(T1, T2, T3, T4, T5)> inputs, Action<T1, T2, T3, T4, T5> assert, int iter = Iterations) =>
        inputs.ForAll(t => assert(t.Item1, t.Item2, t.Item3, t.Item4, t.Item5), iter);
}
