using Skep.Jute;

namespace Skep.Coordination.Client;

/// <summary>A transaction was not executed, because one of its operations failed.</summary>
public sealed class MultiException : CoordinationException
{
    /// <summary>Creates the exception without a reason.</summary>
    public MultiException() : this("the transaction was not executed") { }

    /// <param name="message">What was wrong.</param>
    public MultiException(string message) : base(message) { }

    /// <param name="message">What was wrong.</param>
    /// <param name="innerException">The cause.</param>
    public MultiException(string message, Exception innerException) : base(message, innerException) { }

    /// <param name="failedIndex">The index of the operation that failed, counted from 0.</param>
    /// <param name="failedOperation">The type of that operation.</param>
    /// <param name="error">Why it failed.</param>
    /// <param name="path">The path of that operation.</param>
    /// <param name="cause">The cause.</param>
    public MultiException(int failedIndex, OpCode failedOperation, ErrorCode error, string path, Exception? cause = null)
        : base(
            error,
            path,
            $"the transaction was aborted: operation {failedIndex}: "
            + $"{cause?.Message ?? ErrorSentences.For(error, failedOperation, path)}",
            cause)
    {
        FailedIndex = failedIndex;
        FailedOperation = failedOperation;
    }

    /// <summary>The index of the operation that failed, counted from 0 in the order in which they were added.</summary>
    public int FailedIndex { get; }

    /// <summary>The type of that operation.</summary>
    public OpCode FailedOperation { get; }
}
