using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>A package cannot be stored or created. The message explains the fix.</summary>
/// <param name="code">The gRPC status for the caller.</param>
internal sealed class PackageException(StatusCode code, string message) : Exception(message)
{
    public StatusCode Code => code;
}
