namespace Skep.TestCluster;

/// <summary>A cluster did not come up in time, before its test began. ./test runs such a test once more, and lists it as flaky.</summary>
internal sealed class SetupTimeoutException(TimeoutException cause) : Exception($"setup {cause.Message}", cause)
{
    public static void ThrowIfTimeout(Exception e)
    {
        if (e is TimeoutException timeout)
        {
            throw new SetupTimeoutException(timeout);
        }
    }
}
