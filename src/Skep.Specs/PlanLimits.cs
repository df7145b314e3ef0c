using Grpc.Core;
using Skep.V1;

namespace Skep.Specs;

/// <summary>The limits of the call <c>Plans/Plan</c>.</summary>
public static class PlanLimits
{
    /// <summary>The maximum number of specs in a request.</summary>
    public const int MaxSpecs = 500;

    /// <summary>The maximum number of errors, and of warnings, that are reported for a spec.</summary>
    public const int MaxProblems = 100;

    /// <summary>The maximum number of changed fields that are reported for a spec.</summary>
    public const int MaxChanges = 200;

    /// <exception cref="RpcException">The request has too many specs.</exception>
    public static void Check(PlanRequest request)
    {
        int specs = request.Services.Count + request.Networks.Count + request.Secrets.Count + request.Configs.Count;
        if (specs > MaxSpecs)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, $"the plan has {specs} specs; the limit is {MaxSpecs}: split it up"));
        }
    }
}
