using System.Runtime.CompilerServices;

namespace Swarmctl.Sketches.Reading;

/// <summary>Uses the whole line as the key, like <c>sort -u</c>.</summary>
internal readonly struct WholeLine : IField
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryRead(ReadOnlySpan<byte> line, out ReadOnlySpan<byte> key)
    {
        key = line;
        return true;
    }

    public string Missing(ReadOnlySpan<byte> line) => $"it is not a valid key: {KeyText.Shown(line)}";
}
