namespace Skep.Agent.Displays;

/// <summary>Runs Openbox on a browser display, so that resizable windows and dialogs follow the size of the page.</summary>
internal static class WindowManager
{
    private const string Program = "openbox";

    // It has no menu and no binding that starts a program, because Openbox runs on the node.
    private const string Settings = """
        <openbox_config xmlns="http://openbox.org/3.4/rc">
          <desktops><number>1</number></desktops>
          <theme><titleLayout>LMC</titleLayout></theme>
          <menu><manageDesktops>no</manageDesktops></menu>
          <keyboard/>
          <mouse>
            <context name="Client Titlebar">
              <mousebind button="Left" action="Press"><action name="Focus"/><action name="Raise"/></mousebind>
            </context>
            <context name="Titlebar">
              <mousebind button="Left" action="Drag"><action name="Move"/></mousebind>
              <mousebind button="Right" action="Press"><action name="ShowMenu"><menu>client-list-combined-menu</menu></action></mousebind>
            </context>
            <context name="Frame"><mousebind button="A-Left" action="Drag"><action name="Move"/></mousebind></context>
            <context name="Bottom BLCorner BRCorner"><mousebind button="Left" action="Drag"><action name="Resize"/></mousebind></context>
            <context name="Maximize"><mousebind button="Left" action="Click"><action name="ToggleMaximize"/></mousebind></context>
            <context name="Close"><mousebind button="Left" action="Click"><action name="Close"/></mousebind></context>
          </mouse>
          <applications>
            <application type="normal"><maximized>yes</maximized></application>
            <application type="dialog"><maximized>yes</maximized></application>
          </applications>
        </openbox_config>
        """;

    private const string Script = $"""printf %s "$0" >/tmp/rc.xml && exec {Program} --sm-disable --config-file /tmp/rc.xml""";

    /// <summary>Starts it if the node has it. It exits at once if the display already has a window manager.</summary>
    public static void Start(TaskDisplay display)
    {
        if (OwnServer.Has(Program))
        {
            OwnServer.StartClient(display.Directory, ["env", "-i", "HOME=/tmp", .. display.Environment, "/bin/sh", "-c", Script, Settings])
                .Dispose();
        }
    }
}
