namespace Skep.Registries.Tests;

public sealed class RegistryAddressTests
{
    [Theory]
    [InlineData("docker.io", "https://registry-1.docker.io/")]
    [InlineData("registry.example:5000", "https://registry.example:5000/")]
    [InlineData("localhost.example", "https://localhost.example/")]
    [InlineData("192.0.2.1:5000", "https://192.0.2.1:5000/")]
    [InlineData("localhost:5000", "https://localhost:5000/ http://localhost:5000/")]
    [InlineData("127.0.0.2", "https://127.0.0.2/ http://127.0.0.2/")]
    [InlineData("[::1]:5000", "https://[::1]:5000/ http://[::1]:5000/")]
    public void Only_a_registry_on_the_loopback_may_use_plain_HTTP(string domain, string addresses) =>
        Assert.Equal(addresses, string.Join(' ', RegistryAddress.Of(domain).Select(static a => a.ToString())));

    [Theory]
    [InlineData("https://registry.example", "https://auth.example/token", true)]
    [InlineData("http://localhost:5000", "http://localhost:5001/token", true)]
    [InlineData("https://registry.example", "http://auth.example/token", false)]
    [InlineData("https://registry.example", "http://localhost/token", false)]
    [InlineData("http://localhost:5000", "http://auth.example/token", false)]
    public void A_login_never_crosses_a_network_in_plain_text(string registry, string tokenServer, bool allowed) =>
        Assert.Equal(allowed, RegistryAddress.MayAuthenticateAt(new(registry), new(tokenServer)));

    [Theory]
    [InlineData(" Registry.Example:5000\n", "registry.example:5000")]
    [InlineData("https://registry.example/v2/", "registry.example")]
    [InlineData("https://index.docker.io/v1/", "docker.io")]
    [InlineData("localhost", "localhost")]
    [InlineData("[::1]:5000", "[::1]:5000")]
    [InlineData("team", null)]
    [InlineData("registry.example/team", null)]
    [InlineData("ci:secret@registry.example", null)]
    public void A_typed_registry_has_the_domain_of_its_images(string text, string? domain) =>
        Assert.Equal(domain, RegistryAddress.DomainOf(text));
}
