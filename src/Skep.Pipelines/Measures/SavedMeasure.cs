namespace Skep.Pipelines.Measures;

/// <summary>Writes and reads the binary form of measures that consist of several values.</summary>
internal static class SavedMeasure
{
    public static byte[] Write(Action<BinaryWriter> write)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return bytes.ToArray();
    }

    /// <exception cref="InvalidDataException">There are too few bytes, or too many.</exception>
    public static T Read<T>(ReadOnlySpan<byte> saved, Func<BinaryReader, T> read)
    {
        using var reader = new BinaryReader(new MemoryStream(saved.ToArray()));
        try
        {
            T result = read(reader);
            return reader.BaseStream.Position == saved.Length ? result : throw new FormatException("it is too long");
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            throw new InvalidDataException($"a partial result is corrupt, or from another definition: {e.Message}", e);
        }
    }

    public static void WriteBlock(this BinaryWriter writer, byte[] block)
    {
        writer.Write(block.Length);
        writer.Write(block);
    }

    public static byte[] ReadBlock(this BinaryReader reader) =>
        reader.ReadInt32() is >= 0 and int length && length <= reader.BaseStream.Length - reader.BaseStream.Position
            ? reader.ReadBytes(length)
            : throw new EndOfStreamException();
}
