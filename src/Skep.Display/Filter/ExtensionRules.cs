using System.Collections.Frozen;
using static Skep.Display.Filter.RequestRule;

namespace Skep.Display.Filter;

/// <summary>
/// The extensions that programs may use, with a rule for each request (source: the protocol texts in X.Org's xorgproto). All others are
/// hidden: some leak keystrokes and images, others need memory or file descriptors that are shared with the server.
/// </summary>
public static class ExtensionRules
{
    internal const string Render = "RENDER";
    internal const string BigRequests = "BIG-REQUESTS";
    internal const string Randr = "RANDR";
    internal const string Keyboard = "XKEYBOARD";
    internal const string Input = "XInputExtension";
    internal const string XFixes = "XFIXES";
    internal const string Glx = "GLX";

    private static readonly FrozenDictionary<string, RequestRule?[]> ByName = new Dictionary<string, RequestRule?[]>
    {
        [BigRequests] = [Pass],
        ["XC-MISC"] = [Pass, Pass, Pass],
        ["Generic Event Extension"] = [Pass],
        ["SHAPE"] =
        [
            Pass, Own(8), Own(8, 16), Own(8, 16), Own(8),
            Pass, Pass, Pass, Pass, // the shapes of other windows say where something can be dropped
        ],
        ["SYNC"] =
        [
            Pass, Pass, Own(4), Own(4), Own(4), Pass, Own(4), Pass, Own(4), Own(4), Pass, Own(4), DoNothing, Pass,
            new RequestRule(Verdict.Pass, new IdField(4, Owner.TaskOrRoot), new IdField(8)), Own(4), Own(4), Own(4), Own(4), Pass,
        ],
        [Randr] = Questions(46, 0, 4, 5, 6, 8, 9, 10, 11, 15, 20, 22, 23, 25, 27, 28, 31, 32, 33, 36, 37, 42),
        // Queries, the program's own settings, and which events it gets. Without them, some programs misread keys when the user changes
        // keyboards.
        [Keyboard] =
        [
            Pass, Pass, null, Pass, Pass, DoNothing, Pass, DoNothing, Pass, DoNothing, // state, controls, map
            Pass, DoNothing, Pass, Pass, DoNothing, Pass, DoNothing, Pass, DoNothing, Pass, // compatibility, indicators, names, geometry
            DoNothing, Pass, Refuse, Refuse, Pass, DoNothing, // the program's own flags, components, devices
        ],
        [Input] = InputRules(),

        // Only what rendering in the client needs: queries, and the bookkeeping of contexts and drawables. The pixels arrive with PutImage.
        // No context becomes current in the server, and no OpenGL command or vendor request reaches it.
        [Glx] =
        [
            null, null, null, Own(4, 16), Own(4), null, Own(4), Pass, null, null, // contexts, version
            null, null, null, Own(12, 16), Pass, Own(4), null, null, Pass, Pass, // pixmaps, visuals, strings
            DoNothing, Pass, Own(12, 16), Own(4), Own(4, 20), Own(4), null, Own(12), Own(4), Own(4), // the same in GLX 1.3, pbuffers
            DoNothing, Own(12, 16), Own(4), DoNothing, Own(4, 16), DoNothing, // windows, contexts with attributes, the client's version
        ],
        [Render] =
        [
            Pass, Pass, Pass, null, Own(4, 8), Own(4), Own(4), Own(4), Own(8, 12, 16), null, // create, change, free, composite
            Own(8, 12), Own(8, 12), Own(8, 12), Own(8, 12), null, null, null, // trapezoids, triangles
            Own(4), Own(4, 8), Own(4), Own(4), null, Own(4), Own(8, 12, 20), Own(8, 12, 20), Own(8, 12, 20), // glyphs
            Own(8), Own(4, 8), Own(4), Pass, Own(4), Own(4), Own(4), Own(4), Own(4), Own(4), Own(4), // fill, cursors, filters, gradients
        ],
        [XFixes] =
        [
            Pass, Own(8), OwnOrRoot(4), OwnOrRoot(4), Refuse, Own(4), Own(4, 8), new RequestRule(
                Verdict.Pass, new IdField(4), new IdField(8, Owner.TaskOrRoot)), Own(4, 8), Own(4, 8), // regions
            Own(4), Own(4), Own(4, 8), Own(4, 8, 12), Own(4, 8, 12), Own(4, 8, 12), Own(4, 16), Own(4), Own(4, 8), Own(4),
            Own(4, 8), Own(4, 16), Own(4, 8), Own(4), Own(4), Refuse, Own(4, 8), DoNothing, Own(4, 8), // cursors
            DoNothing, DoNothing, DoNothing, DoNothing, DoNothing, Pass, // the pointer's
        ],
    }.ToFrozenDictionary();

    public static IReadOnlyCollection<string> Names => ByName.Keys;

    /// <summary>The rule for a request; a request that a later version may have added is refused.</summary>
    internal static RequestRule For(string extension, byte minor) =>
        ByName[extension] is var rules && minor < rules.Length && rules[minor] is { } rule ? rule : Refuse;

    // Version 2, and of version 1 what toolkits query first.
    private static RequestRule?[] InputRules()
    {
        RequestRule?[] rules = Questions(62, 1, 2, 40, 41, 45, 46, 47, 48, 49, 50, 51, 52, 53, 56, 59, 60);
        (rules[42], rules[54], rules[55]) = (Own(4), Own(8), Own(4));
        foreach (int minor in (int[])[43, 44, 57, 58, 61])
        {
            rules[minor] = DoNothing;
        }
        return rules;
    }

    private static RequestRule?[] Questions(int count, params int[] allowed)
    {
        var rules = new RequestRule?[count];
        foreach (int minor in allowed)
        {
            rules[minor] = Pass;
        }
        return rules;
    }
}
