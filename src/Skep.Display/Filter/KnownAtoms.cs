namespace Skep.Display.Filter;

/// <summary>
/// The atoms that clients need to share a screen with others (sources: ICCCM, EWMH, XDND, XEMBED, XIM and XSETTINGS). Properties and
/// messages with other names stay private to the windows of other clients.
/// </summary>
public static class KnownAtoms
{
    /// <summary>Properties that programs may read of any window.</summary>
    public static readonly IReadOnlyList<string> Readable =
    [
        "XdndAware", "XdndProxy", "XdndTypeList", "XdndActionList", "WM_STATE", "_XSETTINGS_SETTINGS", "_NET_SUPPORTING_WM_CHECK",
        "_NET_FRAME_EXTENTS", "_XEMBED_INFO", "_NET_SYSTEM_TRAY_ORIENTATION", "_NET_SYSTEM_TRAY_VISUAL", "_NET_SYSTEM_TRAY_COLORS",
    ];

    /// <summary>Messages that programs may send to any window: dragging, embedding, the tray, input methods.</summary>
    public static readonly IReadOnlyList<string> Messages =
    [
        "XdndEnter", "XdndPosition", "XdndStatus", "XdndLeave", "XdndDrop", "XdndFinished", "_XEMBED", "_NET_SYSTEM_TRAY_OPCODE",
        "_NET_SYSTEM_TRAY_MESSAGE_DATA", "_XIM_XCONNECT", "_XIM_PROTOCOL", "_XIM_MOREDATA",
    ];

    /// <summary>Selections that programs may own, beside the clipboard's.</summary>
    public static readonly IReadOnlyList<string> Selections = ["XdndSelection"];
}
