using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Net.Sockets;
using System.Text;
using Skep.Display;
using Skep.Display.Filter;

namespace Swarmctl.Gui;

/// <summary>
/// A connection of our own to the user's X server. It learns what the filter needs to know, and later reports the keyboard focus (source of
/// requests and replies: X Window System Protocol, appendix B).
/// </summary>
internal sealed class GuardConnection : IDisposable
{
    private const uint Primary = 1;
    private const uint Secondary = 2;
    private const uint PointerRoot = 1;
    private const int ResponseBytes = 32;
    private const byte Error = 0;
    private const byte Reply = 1;
    private const byte GenericEvent = 35;

    private readonly NetworkStream _stream;
    private readonly ServerHello _server;
    private readonly OwnResources _own;
    private readonly Lock _gate = new();
    private uint _lastId;
    private uint _black;
    private int _blackWidth;
    private int _blackHeight;

    private GuardConnection(NetworkStream stream, ServerHello server, OwnResources own) => (_stream, _server, _own) = (stream, server, own);

    /// <summary>What the filter needs to know.</summary>
    public ServerFacts Facts { get; private set; } = null!;

    /// <param name="stream">A connection that the server has accepted; little-endian.</param>
    /// <param name="server">The server's reply to it.</param>
    /// <param name="own">The task's resources.</param>
    /// <param name="sharesClipboard">Whether the task's applications may use the user's clipboard.</param>
    public static GuardConnection Open(NetworkStream stream, ServerHello server, OwnResources own, bool sharesClipboard)
    {
        var guard = new GuardConnection(stream, server, own);
        guard.Facts = guard.Learn(sharesClipboard);
        return guard;
    }

    public void Dispose() => _stream.Dispose();

    private ServerFacts Learn(bool sharesClipboard)
    {
        var extensions = new Dictionary<string, byte>();
        foreach (string name in ExtensionRules.Names)
        {
            byte[] response = Request(98, 0, Text(name));
            if (response[8] != 0)
            {
                extensions[name] = response[9];
            }
        }
        uint[] clipboard = [Primary, Secondary, Atom("CLIPBOARD")];
        return new ServerFacts
        {
            Roots = [.. _server.Screens.Select(static s => s.Root)],
            Extensions = extensions.ToFrozenDictionary(),
            HasCompositor = Enumerable.Range(0, _server.Screens.Count).All(i => OwnerOf(Atom($"_NET_WM_CM_S{i}")) != 0),
            HiddenWindow = CreateHiddenWindow(),
            WmProtocols = Atom("WM_PROTOCOLS"),
            NoProperty = Atom("_SKEP_NONE"),
            Readable = [.. KnownAtoms.Readable.Select(Atom)],
            Messages = [.. KnownAtoms.Messages.Select(Atom)],
            Selections = [.. clipboard, .. KnownAtoms.Selections.Select(Atom)],
            ClipboardSubstitutes = sharesClipboard
                ? FrozenDictionary<uint, uint>.Empty
                : clipboard.ToFrozenDictionary(static c => c, c => Atom($"_SKEP_CLIPBOARD_{c}")),
            BlackPixmap = BlackPixmap,
            HasKeyboard = HasKeyboard,
        };
    }

    private uint Atom(string name) => BinaryPrimitives.ReadUInt32LittleEndian(Request(16, 0, Text(name)).AsSpan(8));

    private uint OwnerOf(uint selection) => BinaryPrimitives.ReadUInt32LittleEndian(Request(23, 0, Number(selection)).AsSpan(8));

    // An input-only window of 1 pixel that is never mapped.
    private uint CreateHiddenWindow()
    {
        byte[] body = new byte[28];
        BinaryPrimitives.WriteUInt32LittleEndian(body, _server.IdBase);
        BinaryPrimitives.WriteUInt32LittleEndian(body.AsSpan(4), _server.Screens[0].Root);
        (body[12], body[14], body[18]) = (1, 1, 2);
        Send(1, 0, body);
        return _server.IdBase;
    }

    private uint BlackPixmap(int width, int height)
    {
        lock (_gate)
        {
            DisplayScreen screen = _server.Screens[0];
            if ((width > _blackWidth || height > _blackHeight) && width <= screen.Width && height <= screen.Height)
            {
                // At least twice as large as the last one, so that there are few. They are freed with the connection.
                (_blackWidth, _blackHeight) =
                    (Math.Min(screen.Width, Math.Max(width, 2 * _blackWidth)), Math.Min(screen.Height, Math.Max(height, 2 * _blackHeight)));
                uint size = (uint)_blackWidth | ((uint)_blackHeight << 16);
                _black = _server.IdBase + ++_lastId;
                uint context = _server.IdBase + ++_lastId;
                Send(53, (byte)screen.Depth, [.. Number(_black), .. Number(screen.Root), .. Number(size)]);
                Send(55, 0, [.. Number(context), .. Number(_black), .. Number(0)]);
                Send(70, 0, [.. Number(_black), .. Number(context), .. Number(0), .. Number(size)]);
                Request(43, 0, []); // the server has done it
            }
            return _black;
        }
    }

    private bool HasKeyboard()
    {
        lock (_gate)
        {
            try
            {
                uint focus = BinaryPrimitives.ReadUInt32LittleEndian(Request(43, 0, []).AsSpan(8));
                if (focus != PointerRoot && !Facts.Roots.Contains(focus))
                {
                    return _own.Owns(focus);
                }
                // Without a window manager, the window under the pointer has the keyboard.
                byte[] pointer = Request(38, 0, Number(Facts.Roots[0]));
                return _own.Owns(BinaryPrimitives.ReadUInt32LittleEndian(pointer.AsSpan(12)));
            }
            catch (IOException)
            {
                return false; // the server has gone
            }
        }
    }

    private static byte[] Number(uint value)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, value);
        return bytes;
    }

    // The length, two unused bytes, and the text.
    private static byte[] Text(string text)
    {
        byte[] bytes = new byte[4 + ((text.Length + 3) & ~3)];
        BinaryPrimitives.WriteUInt16LittleEndian(bytes, (ushort)text.Length);
        Encoding.ASCII.GetBytes(text, bytes.AsSpan(4));
        return bytes;
    }

    private void Send(byte opcode, byte data, byte[] body)
    {
        byte[] request = new byte[4 + body.Length];
        (request[0], request[1]) = (opcode, data);
        BinaryPrimitives.WriteUInt16LittleEndian(request.AsSpan(2), (ushort)(request.Length / 4));
        body.CopyTo(request, 4);
        _stream.Write(request);
    }

    private byte[] Request(byte opcode, byte data, byte[] body)
    {
        Send(opcode, data, body);
        byte[] response = new byte[ResponseBytes];
        while (true)
        {
            _stream.ReadExactly(response);
            if (response[0] == Error)
            {
                throw new IOException($"the X server rejected request {opcode} with error {response[1]}");
            }
            if (response[0] is Reply or GenericEvent)
            {
                // None of these replies has more than its fixed part, which is all that is read of it.
                _stream.ReadExactly(new byte[BinaryPrimitives.ReadInt32LittleEndian(response.AsSpan(4)) * 4]);
            }
            if (response[0] == Reply)
            {
                return response;
            }
        }
    }
}
