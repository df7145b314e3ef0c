using Grpc.Core;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>The limits of a stack.</summary>
public static class StackLimits
{
    /// <summary>The maximum number of services. It also limits the inactive ones.</summary>
    public const int MaxServices = 500;

    /// <summary>The maximum number of networks, secrets and configs together.</summary>
    public const int MaxObjects = 1_000;

    /// <summary>The maximum number of dependencies of all services together.</summary>
    public const int MaxDependencies = 10_000;

    /// <summary>The maximum number of project directories that are bound or copied.</summary>
    public const int MaxDirectories = 500;

    /// <summary>The maximum size of a stack. Managers accept requests of up to 4 MiB.</summary>
    public const int MaxBytes = 3584 * 1024;

    /// <summary>The maximum size of a service's spec. It shares a transaction with the previous spec and the deployment.</summary>
    public const int MaxServiceBytes = 256 * 1024;

    /// <exception cref="RpcException">The stack is missing or too large.</exception>
    public static void Check(StackSpec? stack)
    {
        if (stack is null)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, "the request has no stack"));
        }
        const string Split = "split it into several stacks";
        Limit(Math.Max(stack.Services.Count, stack.InactiveServices.Count), MaxServices, "services", Split);
        Limit(stack.Networks.Count + stack.Secrets.Count + stack.Configs.Count, MaxObjects, "networks, secrets and configs", Split);
        Limit(stack.Services.Sum(static s => s.DependsOn.Count), MaxDependencies, "dependencies", "remove the indirect ones");
        Limit(stack.Directories.Count, MaxDirectories, "project directories", Split);
        Limit(stack.CalculateSize(), MaxBytes, "bytes", "create large configs separately and declare them as external");
    }

    /// <summary>The error for a text that cannot be a stack's name; null if it can.</summary>
    public static string? WhyInvalidName(string name) =>
        name.Length is > 0 and <= 63 && char.IsAsciiLetterOrDigit(name[0])
            && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.') ? null
            : $"invalid stack name {UserText.Quote(UserText.Short(name))}: expected 1 to 63 letters, digits, hyphens, underscores or dots, "
                + "starting with a letter or digit";

    private static void Limit(int count, int max, string unit, string fix)
    {
        if (count > max)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, $"the stack has {count} {unit}, and the limit is {max}: {fix}"));
        }
    }
}
