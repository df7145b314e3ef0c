namespace Swarmctl.Sketches.Reading;

/// <summary>Processes records that newlines alone do not separate. It skips blank ones.</summary>
internal sealed class RecordConsumer<TRecords, TField, TSink>(
    TRecords records, TField field, TSink sink) : KeyConsumer<TField, TSink>(field, sink)
    where TRecords : struct, IRecords
    where TField : struct, IField
    where TSink : struct, IKeySink
{
    public override int CompleteLength(ReadOnlySpan<byte> buffer) => records.CompleteLength(buffer);

    public override int TakeLines(ReadOnlySpan<byte> buffer)
    {
        int taken = 0;
        for (int bytes = records.Next(buffer, out ReadOnlySpan<byte> record); bytes > 0; bytes = records.Next(buffer[taken..], out record))
        {
            TakeUnlessBlank(record);
            taken += bytes;
        }
        return taken;
    }

    public override void TakeLine(ReadOnlySpan<byte> line) => TakeUnlessBlank(records.Last(line));

    private void TakeUnlessBlank(ReadOnlySpan<byte> record)
    {
        if (!record.IsEmpty)
        {
            Take(record);
        }
    }
}
