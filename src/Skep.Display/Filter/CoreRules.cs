using static Skep.Display.Filter.RequestRule;

namespace Skep.Display.Filter;

/// <summary>
/// The rules for the requests of the core protocol that depend on single fields only (source: X Window System Protocol, appendix B).
/// <see cref="SpecialRequests"/> has the others.
/// </summary>
internal static class CoreRules
{
    /// <summary>The number of opcodes that the core protocol has.</summary>
    public const int Count = 128;

    public static readonly RequestRule[] ByOpcode = Make();

    private static RequestRule[] Make()
    {
        var rules = new RequestRule[Count];
        Array.Fill(rules, Pass);
        void Set(RequestRule rule, params int[] opcodes)
        {
            foreach (int opcode in opcodes)
            {
                rules[opcode] = rule;
            }
        }

        // Windows: destroy, save set, map, unmap, configure, circulate, rotate properties; grabs; motion events; clear.
        Set(Own(4), 4, 5, 6, 8, 9, 10, 11, 12, 13, 114, 26, 28, 29, 33, 34, 39, 61);
        rules[7] = new RequestRule(Verdict.Pass, new IdField(4), new IdField(8, Owner.TaskOrRoot)); // reparent
        Set(Own(4), 46, 47, 48); // fonts

        // Pixmaps and graphics contexts.
        rules[53] = OwnOrRoot(8);
        Set(Own(4), 54, 58, 59, 60);
        rules[57] = Own(4, 8);

        // Copies, drawing, pictures and text: drawable and graphics context.
        Set(Own(4, 8, 12), 62, 63);
        Set(Own(4, 8), 64, 65, 66, 67, 68, 69, 70, 71, 72, 74, 75, 76, 77);

        // Colormaps and cursors.
        rules[78] = OwnOrRoot(8);
        Set(Own(4), 79, 95, 96);
        rules[80] = Own(8);
        Set(Own(8, 12), 93, 94);

        // The server's grab; fonts' path; keyboard, pointer and screen saver; access control; clients.
        Set(DoNothing, 36, 37, 51, 81, 82, 100, 102, 105, 107, 109, 111, 112, 113, 115);

        // The list of hosts; the mappings of buttons and modifier keys.
        Set(Refuse, 110, 116, 118);
        return rules;
    }
}
