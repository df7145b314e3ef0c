using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>The entries of a container's <c>/etc/hosts</c>.</summary>
internal static class HostFlags
{
    public static void Merge(GivenFlags flags, IList<string> lines)
    {
        foreach ((string name, string? address) in flags.Values(F.Host.Remove, HostSyntax.Split))
        {
            Remove(lines, name, address);
        }
        foreach (Flag flag in (Flag[])[F.Host.All, F.Host.Add])
        {
            foreach (string line in flags.Values(flag, HostSyntax.Parse).Where(line => !lines.Contains(line)))
            {
                lines.Add(line);
            }
        }
    }

    // The other names of a line are kept.
    private static void Remove(IList<string> lines, string name, string? address)
    {
        for (int i = lines.Count - 1; i >= 0; i--)
        {
            string[] words = lines[i].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            string[] others = [.. words.Skip(1).Where(w => w != name)];
            if (others.Length == words.Length - 1 || (address is not null && address != words[0]))
            {
                continue;
            }
            if (others.Length == 0)
            {
                lines.RemoveAt(i);
            }
            else
            {
                lines[i] = $"{words[0]} {string.Join(' ', others)}";
            }
        }
    }
}
