using System.Security.Cryptography;
using System.Text;

namespace Skep.Specs.Stacks;

/// <summary>The cluster's names of a stack's services. Pure.</summary>
public static class StackServiceNames
{
    private const int MaxLength = 63;
    private const int HashLength = 8;

    /// <summary>
    /// <c>STACK_KEY</c>, with a hyphen for each dot. Compose has no limit, so the end of a longer name is replaced with a hash of it.
    /// </summary>
    public static string Of(string stack, string key)
    {
        string name = $"{stack}_{key.Replace('.', '-')}";
        if (name.Length <= MaxLength)
        {
            return name;
        }
        string hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)))[..HashLength];
        return $"{name[..(MaxLength - HashLength - 1)]}-{hash}";
    }
}
