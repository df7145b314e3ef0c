using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Executors.Docker;

namespace Skep.Agent.Tests.Executors;

public sealed class The_size_of_a_volume : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("skep-size-").FullName;
    private readonly VolumeSizes _sizes = new(new FakeTimeProvider(), NullLogger.Instance);

    [Fact]
    public async Task Is_not_that_of_an_empty_one_after_a_restore_has_filled_it()
    {
        await MeasureAsync();
        await File.WriteAllBytesAsync(Path.Combine(_data, "table"), new byte[1 << 20]);
        Assert.Null(_sizes.Of(_data));

        await MeasureAsync();

        Assert.True(_sizes.Of(_data) >= 1 << 20);
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    private Task MeasureAsync()
    {
        _sizes.Refresh([_data], default);
        return _sizes.Measuring;
    }
}
