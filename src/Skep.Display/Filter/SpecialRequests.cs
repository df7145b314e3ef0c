using System.Numerics;
using System.Text;

namespace Skep.Display.Filter;

/// <summary>The requests whose meaning depends on more than the owner of a resource.</summary>
/// <param name="own">The task's resources.</param>
/// <param name="facts">The user's X server.</param>
/// <param name="transfers">Where the program is asked to put data.</param>
internal sealed class SpecialRequests(OwnResources own, ServerFacts facts, SelectionTransfers transfers)
{
    private const byte InputOnly = 2;
    private const byte ClientMessage = 33;
    private const byte SelectionNotify = 31;
    private const byte UnmapNotify = 18;
    private const byte SentEvent = 0x80;

    // The cut buffers of old clients are these properties of the root window.
    private const uint FirstCutBuffer = 9;
    private const uint LastCutBuffer = 16;

    // Changes of a window's structure, properties and focus: what toolkits follow on the root window and on drop targets.
    private const uint ForeignEvents = 0x0002_0000 | 0x0040_0000 | 0x0020_0000;

    // Attributes of windows, by their bits.
    private const uint BackgroundPixmap = 1 << 0;
    private const uint BackgroundPixel = 1 << 1;
    private const uint EventMask = 1 << 11;
    private const uint None = 0;
    private const uint ParentRelative = 1;

    // The attributes that name pixmaps or pictures, which would show their content.
    private const uint WindowPixmaps = (1 << 0) | (1 << 2);
    private const uint ContextPixmaps = (1 << 10) | (1 << 11) | (1 << 19);
    private const uint PictureSources = (1 << 1) | (1 << 6);

    private static readonly bool[] Concerned = Make();

    /// <summary>Whether requests with this opcode of the core protocol are checked here.</summary>
    public static bool Concerns(byte opcode) => Concerned[opcode];

    private static bool[] Make()
    {
        bool[] concerned = new bool[CoreRules.Count];
        foreach (int opcode in (int[])[1, 2, 4, 7, 18, 19, 20, 22, 23, 24, 25, 31, 41, 42, 55, 56, 44, 73, 98])
        {
            concerned[opcode] = true;
        }
        return concerned;
    }

    /// <summary>Decides on a request whose ids have been checked, and rewrites forbidden values.</summary>
    /// <param name="extension">Its extension; null for the core protocol.</param>
    public Verdict Check(ref RequestHead r, string? extension) => extension switch
    {
        null => Core(ref r),
        ExtensionRules.Render => Render(ref r),
        ExtensionRules.XFixes when r.Data == 2 && r.Has(8) => Selection(ref r, 8),
        ExtensionRules.Randr when r.Data == 15 && r.Has(24) => ReadOutput(ref r),
        ExtensionRules.Keyboard when r.Data == 1 && r.Has(8) => SelectKeyboardEvents(ref r),
        ExtensionRules.Keyboard when r.Data == 21 && r.Has(8) => SetKeyboardFlags(ref r),
        ExtensionRules.Input => Input(ref r),
        ExtensionRules.Glx when r.Data is 3 or 24 or 34 => CreateGlContext(ref r, isDirectAt: r.Data == 24 ? 24 : 20),
        _ => Verdict.Pass,
    };

    // An indirect context would run the program's OpenGL commands in the user's X server.
    private static Verdict CreateGlContext(ref RequestHead r, int isDirectAt) =>
        r.Has(isDirectAt) && r.From(isDirectAt)[0] == 1 ? Verdict.Pass : Verdict.Refuse;

    // Some kinds of events reveal keys that are pressed in any window.
    private static Verdict SelectKeyboardEvents(ref RequestHead r)
    {
        const int Actions = 0x200 | 0x400;
        (ushort concerned, ushort cleared) = (r.Short(6), r.Short(8));
        return (concerned & ~cleared & Actions) != 0 ? Verdict.DoNothing : Verdict.Pass;
    }

    // One flag would change the user's keyboard when the program ends.
    private static Verdict SetKeyboardFlags(ref RequestHead r)
    {
        const uint AutoResetControls = 1 << 2;
        r[8] &= ~AutoResetControls;
        return Verdict.Pass;
    }

    private Verdict Input(ref RequestHead r)
    {
        switch (r.Data)
        {
            case 41 when r.Has(8): // warp the pointer
                return own.Has(r[8]) ? Verdict.Pass : Verdict.DoNothing;
            case 46 when r.Has(8) && !own.Has(r[4]):
                return SelectRootInput(ref r);
            case 49 when r.Has(4): // set the focus
                return own.Has(r[4]) ? Verdict.Pass : Verdict.DoNothing;
            case 51 when r.Has(16): // grab a device: 2 is always the pointer
                r[4] = own.Has(r[4]) && (r.Short(16) == 2 || facts.HasKeyboard()) ? r[4] : facts.HiddenWindow;
                return Verdict.Pass;
            case 59 when r.Has(4):
                r.From(6)[0] = 0; // reads a device's property, and does not delete it
                return Verdict.Pass;
            default:
                return Verdict.Pass;
        }
    }

    // Of the root window, programs learn which devices there are. Its other events reveal every key and movement.
    private Verdict SelectRootInput(ref RequestHead r)
    {
        const uint Devices = (1 << 1) | (1 << 11) | (1 << 12);
        if (!facts.Roots.Contains(r[4]) || r.Length != 16 + (4 * r.Short(8) * r.Short(14)))
        {
            return r.Short(8) == 1 && r.Short(14) == 0 ? Verdict.Pass : Verdict.DoNothing;
        }
        for (int at = 16; at < r.Length && r.Has(at); at += 4)
        {
            r[at] = at == 16 ? r[at] & Devices : 0;
        }
        return Verdict.Pass;
    }

    // A property of a monitor is read, and never deleted.
    private static Verdict ReadOutput(ref RequestHead r)
    {
        r.From(24)[0] = 0;
        return Verdict.Pass;
    }

    private Verdict Core(ref RequestHead r)
    {
        switch (r.Opcode)
        {
            case 1 when r.Has(28):
                return CreateWindow(ref r);
            case 2 when r.Has(8):
                return ChangeWindow(ref r);
            case 4 when r.Length == 8:
                own.Forget(r[4]);
                return Verdict.Pass;
            case 7 when r.Has(8) && own.Has(r[4]):
                own.AddWindow(r[4], own.Has(r[8]) ? r[8] : 0);
                return Verdict.Pass;
            case 18 or 19 when r.Has(8):
                return own.Has(r[4]) || (r.Opcode == 18 && transfers.Has(r[4], r[8])) ? Verdict.Pass : Verdict.DoNothing;
            case 20 when r.Has(8):
                return GetProperty(ref r);
            case 22 when r.Has(8):
                r[4] = Own(r[4]);
                return facts.Selections.Contains(r[8]) ? Selection(ref r, 8) : Verdict.DoNothing;
            case 23 when r.Has(4):
                return Selection(ref r, 4);
            case 24 when r.Has(8):
                r[4] = Own(r[4]);
                return Selection(ref r, 8);
            case 25 when r.Has(40):
                return SendEvent(ref r);
            case 31 when r.Has(4):
                // The server reports that the grab failed, which clients expect, instead of an error, which crashes many of them.
                r[4] = own.Has(r[4]) && facts.HasKeyboard() ? r[4] : facts.HiddenWindow;
                return Verdict.Pass;
            case 44:
                // A client may read the key state only while it has the keyboard.
                return facts.HasKeyboard() ? Verdict.Pass : Verdict.Refuse;
            case 41 when r.Has(8):
                return own.Has(r[8]) ? Verdict.Pass : Verdict.DoNothing;
            case 42 when r.Has(4):
                return own.Has(r[4]) ? Verdict.Pass : Verdict.DoNothing;
            case 55 when r.Has(12):
                r[8] = own.Has(r[8]) || facts.Roots.Contains(r[8]) ? r[8] : 0;
                CheckValues(ref r, 12, 16, ContextPixmaps);
                return Verdict.Pass;
            case 56 when r.Has(8):
                r[4] = Own(r[4]);
                CheckValues(ref r, 8, 12, ContextPixmaps);
                return Verdict.Pass;
            case 73 when r.Has(4):
                r[4] = Own(r[4]);
                return GetImage(ref r);
            case 98 when r.Has(4):
                HideExtension(ref r);
                return Verdict.Pass;
            default:
                return Verdict.Pass;
        }
    }

    private uint Own(uint id) => own.Has(id) ? id : 0;

    private Verdict CreateWindow(ref RequestHead r)
    {
        const int Mask = 28;
        const int Values = 32;
        bool isTopLevel = !own.Has(r[8]);
        r[8] = isTopLevel && !facts.Roots.Contains(r[8]) ? 0 : r[8];
        own.AddWindow(r[4], isTopLevel ? 0 : r[8]);
        CheckValues(ref r, Mask, Values, WindowPixmaps);
        if (r.Short(22) == InputOnly || r.Length != Values + (4 * BitOperations.PopCount(r[Mask])))
        {
            return Verdict.Pass; // it has no background, or the server refuses it
        }

        // A new window without a background shows what is beneath it.
        if ((r[Mask] & (BackgroundPixmap | BackgroundPixel)) == 0)
        {
            r[Mask] |= BackgroundPixel;
            r.Insert(Values, 0);
        }
        else
        {
            FillBackground(ref r, Mask, Values, isTopLevel);
        }
        return Verdict.Pass;
    }

    private Verdict ChangeWindow(ref RequestHead r)
    {
        const int Mask = 8;
        const int Values = 12;
        if (own.Has(r[4]))
        {
            CheckValues(ref r, Mask, Values, WindowPixmaps);
            FillBackground(ref r, Mask, Values, own.IsTopLevel(r[4]));
            return Verdict.Pass;
        }
        if (r[Mask] != EventMask || !r.Has(Values))
        {
            return Verdict.DoNothing;
        }
        r[Values] &= ForeignEvents;
        return Verdict.Pass;
    }

    // The first value is the background's, if there is one.
    private static void FillBackground(ref RequestHead r, int mask, int values, bool isTopLevel)
    {
        if ((r[mask] & (BackgroundPixmap | BackgroundPixel)) == BackgroundPixmap && r.Has(values)
            && (r[values] == None || (r[values] == ParentRelative && isTopLevel)))
        {
            r[mask] ^= BackgroundPixmap | BackgroundPixel;
            r[values] = 0;
        }
    }

    private void CheckValues(ref RequestHead r, int mask, int values, uint sources)
    {
        uint bits = r[mask];
        for (int at = values; bits != 0 && r.Has(at); at += 4)
        {
            uint bit = bits & (~bits + 1);
            bits ^= bit;
            if ((bit & sources) != 0 && r[at] > ParentRelative && !own.Has(r[at]))
            {
                r[at] = 0;
            }
        }
    }

    // Without a compositor, the picture of a window shows what covers it. Programs get a black one of the same size, since many crash on an
    // error.
    private Verdict GetImage(ref RequestHead r)
    {
        if (!facts.HasCompositor && own.IsWindow(r[4]) && r.Has(12))
        {
            r[4] = facts.BlackPixmap(r.Short(12), r.Short(14));
            r[8] = 0;
        }
        return Verdict.Pass;
    }

    private Verdict GetProperty(ref RequestHead r)
    {
        if (own.Has(r[4]))
        {
            return Verdict.Pass;
        }

        r.Data = 0; // reads, and does not delete
        bool isHidden = facts.Roots.Contains(r[4])
            ? facts.ClipboardSubstitutes.Count > 0 && r[8] is >= FirstCutBuffer and <= LastCutBuffer
            : !facts.Readable.Contains(r[8]);
        r[8] = isHidden ? facts.NoProperty : r[8];
        return Verdict.Pass;
    }

    private Verdict Selection(ref RequestHead r, int offset)
    {
        if (facts.ClipboardSubstitutes.TryGetValue(r[offset], out uint substitute))
        {
            r[offset] = substitute;
        }
        return Verdict.Pass;
    }

    // Windows 0 and 1 are those under the pointer and with the focus, whoever owns them. A window manager acts on the window that a message
    // names, wherever the message went.
    private Verdict SendEvent(ref RequestHead r)
    {
        const int Event = 12;
        r.Data = 0; // not passed on to the windows above
        (byte kind, uint named, uint message) = ((byte)(r.From(Event)[0] & ~SentEvent), r[Event + 4], r[Event + 8]);
        bool isOwn = own.Has(r[4]), isToRoot = facts.Roots.Contains(r[4]);
        bool isAllowed = kind switch
        {
            ClientMessage => isOwn || isToRoot
                ? own.Has(named) || (isToRoot && message == facts.WmProtocols)
                : r[4] > 1 && facts.Messages.Contains(message),
            SelectionNotify => isOwn || r[4] > 1,
            UnmapNotify when isToRoot => own.Has(message), // a program that hides its window says so
            _ => isOwn,
        };
        return isAllowed ? Verdict.Pass : Verdict.DoNothing;
    }

    private void HideExtension(ref RequestHead r)
    {
        int length = r.Short(4);
        Span<byte> name = r.From(8);
        bool isKnown = length <= name.Length && facts.Extensions.ContainsKey(Encoding.Latin1.GetString(name[..length]));
        if (length > 0 && !name.IsEmpty && !isKnown)
        {
            name[0] = (byte)'-';
        }
    }

    private Verdict Render(ref RequestHead r)
    {
        switch (r.Data)
        {
            case 4 when r.Has(16): // create a picture
                if (own.IsWindow(r[8]))
                {
                    own.AddWindowPicture(r[4]);
                }
                CheckValues(ref r, 16, 20, PictureSources);
                return Verdict.Pass;
            case 5 when r.Has(8):
                CheckValues(ref r, 8, 12, PictureSources);
                return Verdict.Pass;
            case 7 when r.Length == 8:
                own.Forget(r[4]);
                return Verdict.Pass;
            case 8 when r.Has(12) && !facts.HasCompositor && own.IsWindowPicture(r[12]):
                return Verdict.DoNothing;
            case 8 or 10 or 11 or 12 or 13 or 23 or 24 or 25 or 27 when r.Has(8):
                // Without a compositor, the picture of a window shows what covers it.
                return !facts.HasCompositor && own.IsWindowPicture(r[8]) ? Verdict.DoNothing : Verdict.Pass;
            default:
                return Verdict.Pass;
        }
    }
}
