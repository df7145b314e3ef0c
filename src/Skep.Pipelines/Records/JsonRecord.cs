namespace Skep.Pipelines.Records;

/// <summary>Finds the JSON object in a record's value.</summary>
internal static class JsonRecord
{
    /// <summary>
    /// The object, without a byte order mark or Schema Registry's header before it. It is empty if the record is not exactly one
    /// object, for instance if it is truncated or has a second one.
    /// </summary>
    /// <param name="isTruncated">Whether an object begins, but does not end.</param>
    public static ReadOnlySpan<byte> ObjectOf(ReadOnlySpan<byte> record, out bool isTruncated)
    {
        record = record is [0, _, _, _, _, .. var afterSchemaId] ? afterSchemaId : record;
        record = record is [0xef, 0xbb, 0xbf, .. var afterMark] ? afterMark : record;

        // Producers in C often send the zero that ends their string.
        record = record.TrimStart(" \t\r\n"u8).TrimEnd(" \t\r\n\0"u8);
        int length = record is [(byte)'{', ..] ? LengthOfObject(record) : 0;
        isTruncated = length < 0;
        return length == record.Length ? record : default;
    }

    // Only braces and strings are checked: that is fast, and tolerates values such as Python's NaN after the field that is counted.
    private static int LengthOfObject(ReadOnlySpan<byte> json)
    {
        int depth = 0;
        bool isInString = false;
        for (int at = 0; at < json.Length; at++)
        {
            int skipped = isInString ? json[at..].IndexOfAny("\"\\"u8) : json[at..].IndexOfAny("\"{}"u8);
            if (skipped < 0)
            {
                break;
            }

            at += skipped;
            switch (json[at])
            {
                case (byte)'"':
                    isInString = !isInString;
                    break;
                case (byte)'\\':
                    at++;
                    break;
                case (byte)'{':
                    depth++;
                    break;
                case (byte)'}' when --depth == 0:
                    return at + 1;
            }
        }

        return -1;
    }
}
