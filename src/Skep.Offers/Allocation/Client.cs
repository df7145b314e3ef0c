using Skep.Offers.Holdings;
using Skep.Scheduling;

namespace Skep.Offers.Allocation;

/// <summary>A framework in one of its roles.</summary>
/// <param name="slot">A small number that no other client has at the same time.</param>
/// <param name="epoch">A number above all that earlier clients had.</param>
internal sealed class Client(string frameworkId, string role, int slot, long epoch)
{
    public string FrameworkId => frameworkId;

    public string Role => role;

    public int Slot => slot;

    public long FirstEpoch { get; } = epoch;

    /// <summary>Refusals of earlier epochs do not count.</summary>
    public long Epoch { get; set; } = epoch;

    /// <summary>Whether it is connected, reads its events, and has not suppressed the role.</summary>
    public bool WantsOffers { get; set; }

    /// <summary>Whether it wanted offers in the last round.</summary>
    public bool WantedOffers { get; set; }

    public bool TakesGpus { get; set; }

    /// <summary>What its tasks hold.</summary>
    public Quantities Used { get; set; }

    /// <summary>How many offers it has had. Of two clients with equal shares, the one with fewer is next.</summary>
    public long Turns { get; set; }

    public HashSet<OpenOffer> Offers { get; } = [];
}

/// <summary>An offer that is neither accepted nor declined yet.</summary>
internal sealed class OpenOffer(string id, Client client, Agent agent, Bundle resources, long endsAtMs)
{
    public string Id => id;

    public Client Client => client;

    public Agent Agent => agent;

    public Bundle Resources => resources;

    public long EndsAtMs => endsAtMs;
}
