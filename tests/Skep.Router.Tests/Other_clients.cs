using System.Diagnostics;

namespace Skep.Router.Tests;

public sealed class Other_clients
{
    [Theory]
    [InlineData("--http1.1", "1.1")]
    [InlineData("--http2", "2")]
    [Needs("curl")]
    public async Task Curl_uploads_after_100_Continue(string option, string version)
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync();
        string output = await RunAsync(
            "curl", "-sk", option, "--noproxy", "*", "-H", $"Host: {Site}", "-H", "Expect: 100-continue", "-d", "order",
            "-w", " %{http_code} %{http_version}", $"https://{router.Router.HttpsAddress}/");
        Assert.Equal($"order 200 {version}", output);
    }

    [Fact]
    [Needs("nghttp2-client")]
    public async Task H2load_gets_every_response_at_the_limit_of_streams()
    {
        await using RouterFixture router = await RouterFixture.WithTaskAsync(RouteOf(""));
        string output = await RunAsync(
            "h2load", "-n", "1000", "-c", "2", "-m", $"{RouterLimits.Http2Streams}", $"https://{router.Router.HttpsAddress}/");
        Assert.Contains("Application protocol: h2", output);
        Assert.Contains("status codes: 1000 2xx", output);
    }

    [Theory]
    [InlineData("-tls1_2")]
    [InlineData("-tls1_3")]
    [Needs("openssl")]
    public async Task OpenSSL_resumes_a_session(string version)
    {
        await using RouterFixture router = await RouterFixture.StartAsync();
        router.Router.SetCertificates([CertificateOf(Site, Issue("leaf"))], []);
        string session = Path.GetTempFileName();
        try
        {
            string client = $"printf 'GET / HTTP/1.0\\r\\n\\r\\n' | openssl s_client {version} -ign_eof -servername {Site} "
                + $"-connect {router.Router.HttpsAddress}";
            Assert.Contains("New, TLS", await RunAsync("sh", "-c", $"{client} -sess_out {session}"));
            Assert.Contains("Reused, TLS", await RunAsync("sh", "-c", $"{client} -sess_in {session}"));
        }
        finally
        {
            File.Delete(session);
        }
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return output[0];
    }
}
