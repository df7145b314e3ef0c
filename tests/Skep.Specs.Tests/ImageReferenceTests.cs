using CsCheck;

namespace Skep.Specs.Tests;

public sealed class ImageReferenceTests
{
    private const string Digest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData("redis", "docker.io/library/redis", "redis")]
    [InlineData("redis:3.0.5", "docker.io/library/redis:3.0.5", "redis:3.0.5")]
    [InlineData("docker.io/redis", "docker.io/library/redis", "redis")]
    [InlineData("index.docker.io/a/b", "docker.io/a/b", "a/b")]
    [InlineData("a/b:latest", "docker.io/a/b:latest", "a/b:latest")]
    [InlineData("localhost:5000/x/y_z:1", "localhost:5000/x/y_z:1", "localhost:5000/x/y_z:1")]
    [InlineData("Registry/x", "Registry/x", "Registry/x")]
    [InlineData("[::1]:5000/x", "[::1]:5000/x", "[::1]:5000/x")]
    [InlineData("redis@" + Digest, "docker.io/library/redis@" + Digest, "redis@" + Digest)]
    [InlineData("a--b/c__d.e", "docker.io/a--b/c__d.e", "a--b/c__d.e")]
    public void Is_read_with_what_is_implied(string text, string whole, string familiar)
    {
        var reference = ImageReference.Parse(text);
        Assert.Equal(whole, reference.ToString());
        Assert.Equal(familiar, reference.Familiar);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Redis")]
    [InlineData("redis:")]
    [InlineData("redis: 3")]
    [InlineData(":3")]
    [InlineData("a//b")]
    [InlineData("-a")]
    [InlineData("a___b")]
    [InlineData("a..b/c/d_")]
    [InlineData("x@sha256:12")]
    [InlineData("https://host/x")]
    [InlineData("0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef")]
    public void Is_refused_when_it_is_none(string text) => Assert.False(ImageReference.TryParse(text, out _));

    [Fact]
    public void What_was_read_reads_the_same_when_written_whole() =>
        Gen.String["ab1Z./:@-_[]sha256"].ForAll(text =>
            !ImageReference.TryParse(text, out ImageReference? reference)
            || (ImageReference.Parse(reference.ToString()) == reference && ImageReference.Parse(reference.Familiar) == reference));

    [Fact]
    public void A_name_of_more_than_255_characters_is_refused() => Assert.False(ImageReference.TryParse(new string('a', 300), out _));
}
