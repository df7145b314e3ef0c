namespace Skep.Networking.Firewalls;

/// <summary>The program that manages a chain.</summary>
public enum FirewallKind
{
    Ufw,
    Firewalld,
    Iptables,
    Nftables,
}

/// <summary>
/// A base chain of the host's firewall. It says that it drops a packet only if that is certain: a rule that is not understood may accept
/// it. Pure.
/// </summary>
public sealed class FilterChain
{
    private readonly bool _dropsByDefault;
    private readonly ILookup<string, FirewallRule> _rules;

    /// <param name="rules">Those of its whole table, by chain.</param>
    internal FilterChain(FirewallKind kind, string table, string name, bool dropsByDefault, ILookup<string, FirewallRule> rules) =>
        (Kind, Table, Name, _dropsByDefault, _rules) = (kind, table, name, dropsByDefault, rules);

    private enum Outcome
    {
        MayAccept,
        MayReturn,
        Drops,
    }

    public FirewallKind Kind { get; }

    /// <summary>The family and the name of its table.</summary>
    public string Table { get; }

    public string Name { get; }

    /// <summary>Whether it filters forwarded packets, and not those for the machine itself.</summary>
    internal bool IsForward { get; init; }

    /// <param name="packet">What is known of the first packet of a connection.</param>
    /// <param name="isPublic">Whether its sender is anyone, so that a rule which opens all ports to a few addresses does not count.</param>
    internal bool Drops(IReadOnlyDictionary<Field, string> packet, bool isPublic = false)
    {
        var known = new Dictionary<Visit, Outcome>();
        Outcome outcome = Follow(new(Name, IsForSomeSources: false, IsForPort: false));
        return outcome == Outcome.Drops || (outcome == Outcome.MayReturn && _dropsByDefault);

        Outcome Follow(Visit visit)
        {
            if (known.TryAdd(visit, Outcome.MayAccept))
            {
                known[visit] = Evaluate(visit);
            }
            return known[visit];
        }

        Outcome Evaluate(Visit visit)
        {
            bool mayHaveReturned = false;
            foreach (FirewallRule rule in _rules[visit.Chain].Where(rule => rule.Matches(packet) != false))
            {
                var next = new Visit(
                    rule.Target, visit.IsForSomeSources || rule.Looks(Field.Source), visit.IsForPort || rule.Looks(Field.Port));
                Outcome result = rule.Verdict switch
                {
                    Verdict.Accept when !isPublic || !next.IsForSomeSources || next.IsForPort => Outcome.MayAccept,
                    Verdict.Drop => Outcome.Drops,
                    Verdict.Jump or Verdict.Goto => Follow(next),
                    _ => Outcome.MayReturn,
                };
                if (result == Outcome.MayAccept)
                {
                    return result;
                }
                bool returns = result == Outcome.MayReturn && rule.Verdict is Verdict.Return or Verdict.Goto;
                mayHaveReturned |= returns;
                if (rule.Matches(packet) == true && (returns || result == Outcome.Drops))
                {
                    return mayHaveReturned ? Outcome.MayReturn : Outcome.Drops;
                }
            }
            return Outcome.MayReturn;
        }
    }

    // A chain, with what the rules that lead there have looked at.
    private readonly record struct Visit(string Chain, bool IsForSomeSources, bool IsForPort);
}
