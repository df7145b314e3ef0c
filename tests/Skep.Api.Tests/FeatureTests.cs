namespace Skep.Api.Tests;

public sealed class FeatureTests
{
    [Theory]
    [InlineData(null, false)]
    [InlineData("", false)]
    [InlineData("unknown", false)]
    [InlineData("0.2.0", false)]
    [InlineData("0.2.1", false)]
    [InlineData("0.3.0", true)]
    [InlineData("0.3.0-rc.1", true)]
    [InlineData("0.10.0", true)]
    [InlineData("1.0.0+build", true)]
    public void A_feature_is_in_its_release_and_all_later_ones(string? version, bool isSupported) =>
        Assert.Equal(isSupported, Feature.StoreFormat2.IsIn(version));

    [Fact]
    public void This_build_has_every_feature() => Assert.All(
        typeof(Feature).GetProperties().Where(static property => property.PropertyType == typeof(Feature)),
        static property => Assert.True(((Feature)property.GetValue(null)!).IsIn(SkepMark.Version)));
}
