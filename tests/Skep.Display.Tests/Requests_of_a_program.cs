using Skep.Display.Filter;
using static Skep.Display.Tests.FilterUnderTest;
using static Skep.Display.Tests.RequestText;

namespace Skep.Display.Tests;

/// <summary>What a task's program can do on the user's screen, and what it cannot.</summary>
public sealed class Requests_of_a_program
{
    private const uint Window = Own + 1;

    private readonly FilterUnderTest _filter = new();

    [Fact]
    public void Pass_unchanged_if_they_concern_its_own_windows()
    {
        byte[] map = Request(8, Window);

        Assert.Equal(map, _filter.Pass(map));
    }

    [Theory]
    [InlineData(4)] // DestroyWindow
    [InlineData(10)] // UnmapWindow
    [InlineData(12)] // ConfigureWindow
    [InlineData(28)] // GrabButton
    [InlineData(33)] // GrabKey
    [InlineData(61)] // ClearArea
    public void Have_0_in_place_of_another_programs_window(byte opcode) =>
        Assert.Equal(0u, Field(_filter.Pass(Request(opcode, Foreign, 0, 0)), 4));

    [Theory]
    [InlineData(3, 20)]
    [InlineData(24, 24)]
    [InlineData(34, 20)]
    public void Create_only_OpenGL_contexts_that_render_in_the_program(byte minor, int isDirectAt)
    {
        byte[] create = Request(Glx, minor, [Own + 2, 0, 0, 0, 0, 0]);
        Assert.Equal([GetGeometry, 0, 1, 0], _filter.Pass(create));

        create[isDirectAt] = 1;
        Assert.Equal(create, _filter.Pass(create));
    }

    [Fact]
    public void Send_no_OpenGL_command_to_the_server() => Assert.All(
        [1, 2, 5, 10, 11, 12, 16, 17, 26, .. Enumerable.Range(36, 220)],
        minor => Assert.Equal([GetGeometry, 0, 1, 0], _filter.Pass(Request(Glx, (byte)minor, [Window, Window, Window]))));

    [Theory]
    [InlineData(13)]
    [InlineData(22)]
    [InlineData(31)]
    public void Make_no_OpenGL_drawable_of_what_is_not_theirs(byte minor) => Assert.All(
        [Root, Foreign], other => Assert.Equal(0u, Field(_filter.Pass(Request(Glx, minor, [0, 0, other, Own + 2, 0])), 12)));

    [Fact]
    public void Cannot_take_a_picture_of_the_screen() =>
        Assert.Equal(0u, Field(_filter.Pass(Request(73, 2, [Root, 0, 0x0100_0100, 0xffff_ffff])), 4));

    [Fact]
    public void Cannot_copy_from_another_programs_window() =>
        Assert.Equal(0u, Field(_filter.Pass(Request(62, Foreign, Window, Own + 2, 0, 0, 0)), 4));

    [Fact]
    public void Learn_which_keys_are_pressed_only_while_the_task_has_the_keyboard()
    {
        Assert.Equal([GetGeometry, 0, 1, 0], _filter.Pass(Request(44)));
        Assert.Equal(Request(44), new FilterUnderTest(hasKeyboard: true).Pass(Request(44)));
    }

    [Theory]
    [InlineData(36)] // GrabServer
    [InlineData(109)] // ChangeHosts, as xhost +
    [InlineData(111)] // SetAccessControl
    [InlineData(113)] // KillClient
    public void Do_nothing_if_they_would_concern_the_whole_server(byte opcode) =>
        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(Request(opcode, 0, 0)));

    [Fact]
    public void See_only_harmless_extensions()
    {
        byte[] render = QueryExtension("RENDER");

        Assert.Equal(render, _filter.Pass(render));
        Assert.Equal((byte)'-', _filter.Pass(QueryExtension("XTEST"))[8]);
        Assert.Equal((byte)'-', _filter.Pass(QueryExtension("MIT-SHM"))[8]);
    }

    [Fact]
    public void Cannot_use_a_hidden_extension_by_guessing_its_number() =>
        Assert.Equal([GetGeometry, 0, 1, 0], _filter.Pass(Request(132, 2, [2, 3, 4])));

    [Fact]
    public void Can_ask_for_the_size_of_the_screen_and_not_change_it()
    {
        byte[] question = Request(Randr, 25, [Root]);

        Assert.Equal(question, _filter.Pass(question));
        Assert.Equal([GetGeometry, 0, 1, 0], _filter.Pass(Request(Randr, 21, [1, 2, 3])));
    }

    [Fact]
    public void Can_follow_the_keyboards_layout_and_not_its_keys()
    {
        const uint StateEvents = 0x4 << 16, KeyActions = 0x400 << 16;
        byte[] layout = Request(Keyboard, 1, [0x100 | StateEvents, 0, 0, 0]);

        Assert.Equal(layout, _filter.Pass(layout));
        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(Request(Keyboard, 1, [0x100 | KeyActions, 0, 0, 0])));
    }

    [Fact]
    public void Can_follow_the_properties_of_the_root_window_and_no_keys()
    {
        const uint KeyPress = 1, PropertyChange = 0x40_0000;

        byte[] passed = _filter.Pass(Request(2, Root, 1 << 11, KeyPress | PropertyChange));

        Assert.Equal(PropertyChange, Field(passed, 12));
    }

    [Fact]
    public void Read_of_other_windows_only_what_a_drop_needs()
    {
        Assert.Equal(NoProperty, Field(_filter.Pass(Request(20, 0, [Foreign, WmName, 0, 0, 100])), 8));
        Assert.Equal(XdndAware, Field(_filter.Pass(Request(20, 0, [Foreign, XdndAware, 0, 0, 100])), 8));
        Assert.Equal(WmName, Field(_filter.Pass(Request(20, 0, [Window, WmName, 0, 0, 100])), 8));
    }

    [Fact]
    public void Write_into_another_programs_window_only_what_it_asks_to_paste()
    {
        const uint Property = 400, Target = 401, Time = 5;
        byte[] copied = Request(18, 0, [Foreign, Property, Target, 8, 4, 0x6162_6364]);
        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(copied));

        _filter.Answer(Request(30, 0, [Time, Window, Foreign, Clipboard, Target, Property, 0]));

        Assert.Equal(copied, _filter.Pass(copied));
        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(Request(18, 0, [Foreign, Property + 1, Target, 8, 4, 0])));
    }

    [Fact]
    public void Follow_devices_on_the_root_window_and_no_keys()
    {
        const uint OneMask = 1 << 16, HierarchyChanged = 1 << 11, RawKeyPress = 1 << 13;

        byte[] passed = _filter.Pass(Request(Input, 46, [Root, 1, OneMask, HierarchyChanged | RawKeyPress]));

        Assert.Equal(HierarchyChanged, Field(passed, 16));
    }

    [Fact]
    public void Read_foreign_properties_without_deleting_them() =>
        Assert.Equal(0, _filter.Pass(Request(20, 1, [Foreign, 77, 0, 0, 100]))[1]);

    [Fact]
    public void Cannot_tell_another_window_to_close()
    {
        const uint ClientMessage = 33 | (32 << 8);

        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(Request(25, Foreign, 0, ClientMessage, Foreign, WmProtocols, 0, 0, 0, 0, 0)));
    }

    [Fact]
    public void Cannot_send_keys_to_the_window_with_the_focus()
    {
        const uint KeyPress = 2, InputFocus = 1;

        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(Request(25, InputFocus, 1, KeyPress, 0, Root, Foreign, 0, 0, 0, 0)));
    }

    [Fact]
    public void Can_drop_something_on_another_window()
    {
        const uint ClientMessage = 33 | (32 << 8);
        byte[] position = Request(25, Foreign, 0, ClientMessage, Foreign, XdndPosition, 0, 0, 0, 0, 0);

        Assert.Equal(position, _filter.Pass(position));
    }

    [Theory]
    [InlineData(true, Window)]
    [InlineData(false, HiddenWindow)]
    public void Grab_the_keyboard_only_while_the_task_has_it(bool hasKeyboard, uint grabbed)
    {
        var filter = new FilterUnderTest(hasKeyboard: hasKeyboard);

        Assert.Equal(grabbed, Field(filter.Pass(Request(31, 0, [Window, 0, 0])), 4));
    }

    [Fact]
    public void Cannot_make_themselves_the_window_manager() =>
        Assert.Equal([NoOperation, 0, 1, 0], _filter.Pass(Request(22, Window, WindowManager, 0)));

    [Fact]
    public void Have_a_clipboard_of_their_own_if_the_user_wants_it()
    {
        var filter = new FilterUnderTest(sharesClipboard: false);

        Assert.Equal(Substitute, Field(filter.Pass(Request(24, Window, Clipboard, 1, 2, 0)), 8));
        Assert.Equal(Clipboard, Field(_filter.Pass(Request(24, Window, Clipboard, 1, 2, 0)), 8));
        Assert.Equal(Clipboard, Field(filter.Answer(Request(31, 0, [5, Window, Substitute, 1, 2, 0, 0])), 12));
    }

    [Fact]
    public void Give_a_new_window_a_background_so_that_nothing_shines_through()
    {
        const uint EventMask = 1 << 11, BackgroundPixel = 1 << 1;

        byte[] passed = _filter.Pass(Request(1, Window, Root, 0, 0x0064_0064, 0x0001_0000, 0, EventMask, 5));

        Assert.Equal(40, passed.Length);
        Assert.Equal(10, passed[2]);
        Assert.Equal<uint[]>([EventMask | BackgroundPixel, 0, 5], [Field(passed, 28), Field(passed, 32), Field(passed, 36)]);
    }

    [Fact]
    public void Replace_a_transparent_background_of_a_window()
    {
        const uint BackgroundPixmap = 1, BackgroundPixel = 2;

        byte[] passed = _filter.Pass(Request(2, Window, BackgroundPixmap, 0));

        Assert.Equal<uint[]>([BackgroundPixel, 0], [Field(passed, 8), Field(passed, 12)]);
    }

    [Fact]
    public void Cannot_paint_with_another_programs_pixmap()
    {
        const uint Tile = 1 << 10;

        Assert.Equal(0u, Field(_filter.Pass(Request(55, Own + 3, Window, Tile, Foreign)), 16));
    }

    [Fact]
    public void Get_a_black_picture_of_their_window_where_it_would_show_what_covers_it()
    {
        var filter = new FilterUnderTest(hasCompositor: false);
        filter.Pass(Request(1, Window, Root, 0, 0x0064_0064, 0x0001_0000, 0, 0));

        Assert.Equal(Black, Field(filter.Pass(Request(73, 2, [Window, 0, 0x0010_0010, 0xffff_ffff])), 4));
        byte[] ofPixmap = Request(73, 2, [Own + 9, 0, 0x0010_0010, 0xffff_ffff]);
        Assert.Equal(ofPixmap, filter.Pass(ofPixmap));
    }

    [Fact]
    public void Are_checked_also_in_the_form_for_long_ones()
    {
        _filter.Pass(Request(BigRequests, 0, []));

        Assert.Equal(0u, Field(_filter.Pass(AsLong(Request(73, 2, [Root, 0, 0x0100_0100, 0xffff_ffff]))), 8));
    }

    [Fact]
    public void End_the_connection_if_they_have_no_length()
    {
        byte[] request = [1, 0, 0, 0, 0, 0, 0, 0];

        Assert.Throws<DisplayException>(() => _filter.Pass(request));
    }

    [Fact]
    public void Are_read_in_the_programs_byte_order()
    {
        var filter = new FilterUnderTest(isBigEndian: true);

        Assert.Equal(0u, Field(filter.Pass(Request(10, 0, [Foreign], isBigEndian: true)), 4, isBigEndian: true));
        Assert.Equal(Window, Field(filter.Pass(Request(10, 0, [Window], isBigEndian: true)), 4, isBigEndian: true));
    }

    [Fact]
    public void May_name_resources_of_the_tasks_other_programs_until_these_end()
    {
        const uint Other = 0x0060_0000;
        _filter.Resources.Add(Other);
        Assert.Equal(Other + 1, Field(_filter.Pass(Request(8, Other + 1)), 4));

        _filter.Resources.Remove(Other);
        Assert.Equal(0u, Field(_filter.Pass(Request(8, Other + 1)), 4));
    }

    [Fact]
    public void End_the_connection_at_the_limit_of_windows()
    {
        uint last = Own + 1 + OwnResources.MaxWindows;
        for (uint id = Own + 1; id < last; id++)
        {
            _filter.Pass(Request(1, id, Root, 0, 0, 0, 0, 0));
        }

        Assert.Throws<DisplayException>(() => _filter.Pass(Request(1, last, Root, 0, 0, 0, 0, 0)));
    }
}
