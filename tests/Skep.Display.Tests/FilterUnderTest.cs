using System.Buffers;
using System.Collections.Frozen;
using Skep.Display.Filter;

namespace Skep.Display.Tests;

/// <summary>A filter between a program of the task, whose ids begin with <see cref="Own"/>, and a server with windows of others.</summary>
internal sealed class FilterUnderTest
{
    public const uint Own = 0x0040_0000;
    public const uint Foreign = 0x0080_0001;
    public const uint Root = 0x0000_0123;
    public const uint HiddenWindow = 0x00c0_0000;
    public const uint Black = 0x00c0_0001;
    public const uint WmProtocols = 300;
    public const uint WmName = 39;
    public const uint NoProperty = 301;
    public const uint Clipboard = 302;
    public const uint Substitute = 303;
    public const uint WindowManager = 304;
    public const uint XdndAware = 305;
    public const uint XdndPosition = 306;
    public const byte BigRequests = 133;
    public const byte Render = 139;
    public const byte Randr = 140;
    public const byte Keyboard = 135;
    public const byte Input = 131;
    public const byte Glx = 150;

    public const byte GetGeometry = 14;
    public const byte NoOperation = 127;

    private readonly RequestFilter _requests;
    private readonly ReplyFilter _answers;

    public FilterUnderTest(bool isBigEndian = false, bool hasCompositor = true, bool hasKeyboard = false, bool sharesClipboard = true)
    {
        Resources.Add(Own);
        var facts = new ServerFacts
        {
            Roots = [Root],
            Extensions = new Dictionary<string, byte>
            {
                ["BIG-REQUESTS"] = BigRequests,
                ["RENDER"] = Render,
                ["RANDR"] = Randr,
                ["XKEYBOARD"] = Keyboard,
                ["XInputExtension"] = Input,
                ["GLX"] = Glx,
            }.ToFrozenDictionary(),
            HasCompositor = hasCompositor,
            HiddenWindow = HiddenWindow,
            WmProtocols = WmProtocols,
            NoProperty = NoProperty,
            Readable = [XdndAware],
            Messages = [XdndPosition],
            Selections = [Clipboard],
            ClipboardSubstitutes = sharesClipboard
                ? FrozenDictionary<uint, uint>.Empty
                : new Dictionary<uint, uint> { [Clipboard] = Substitute }.ToFrozenDictionary(),
            BlackPixmap = static (_, _) => Black,
            HasKeyboard = () => hasKeyboard,
        };
        var transfers = new SelectionTransfers();
        _requests = new RequestFilter(isBigEndian, Resources, facts, transfers);
        _answers = new ReplyFilter(isBigEndian, facts, transfers);
    }

    public OwnResources Resources { get; } = new(0x001f_ffff);

    /// <summary>What the server gets.</summary>
    public byte[] Pass(ReadOnlySpan<byte> input)
    {
        var output = new ArrayBufferWriter<byte>();
        _requests.Filter(input, output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>What the program gets of what the server sends.</summary>
    public byte[] Answer(ReadOnlySpan<byte> input)
    {
        var output = new ArrayBufferWriter<byte>();
        _answers.Filter(input, output);
        return output.WrittenSpan.ToArray();
    }
}
