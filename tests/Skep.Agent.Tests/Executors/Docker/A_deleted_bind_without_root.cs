using Skep.Agent.Executors.Docker;

namespace Skep.Agent.Tests.Executors.Docker;

/// <summary>The daemon cannot look into the container, so it goes by what is at the path on the node.</summary>
public sealed class A_deleted_bind_without_root : IDisposable
{
    private readonly DirectoryInfo _parent = Directory.CreateTempSubdirectory();

    private string Source => Path.Combine(_parent.FullName, "source");

    private bool IsReported => DeletedBinds.WasDirectory(Path.Combine(_parent.FullName, "invisible"), Source);

    [Fact]
    public void Is_reported_if_nothing_has_replaced_it() => Assert.True(IsReported);

    [Fact]
    public void Is_reported_if_a_new_directory_has_replaced_it()
    {
        Directory.CreateDirectory(Source);

        Assert.True(IsReported);
    }

    [Fact]
    public void Is_not_reported_if_an_editor_has_replaced_a_file()
    {
        File.WriteAllText(Source, "second");

        Assert.False(IsReported);
    }

    public void Dispose() => _parent.Delete(recursive: true);
}
