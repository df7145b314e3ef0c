using Google.Protobuf.Collections;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary><c>--add-capability</c> and <c>--rm-capability</c>: each also undoes what the other one set before.</summary>
internal static class CapabilityFlags
{
    public static void Merge(GivenFlags flags, RepeatedField<string> added, RepeatedField<string> dropped)
    {
        foreach (string capability in flags.Values(F.AddCapability, Scalars.ParseCapability))
        {
            Move(capability, from: dropped, to: added);
        }
        foreach (string capability in flags.Values(F.RmCapability, Scalars.ParseCapability))
        {
            Move(capability, from: added, to: dropped);
        }
    }

    private static void Move(string capability, RepeatedField<string> from, RepeatedField<string> to)
    {
        if (!from.Remove(capability) && !to.Contains(capability))
        {
            to.Add(capability);
        }
    }
}
