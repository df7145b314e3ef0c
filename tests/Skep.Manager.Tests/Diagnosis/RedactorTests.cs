using Skep.Manager.Diagnosis;

namespace Skep.Manager.Tests.Diagnosis;

public sealed class RedactorTests
{
    private const string Known = "aaaaaaaaaaaaaaaaaaaaaaaa1", Deleted = "bbbbbbbbbbbbbbbbbbbbbbbb2";

    private readonly Redactor _redactor =
        new(["hunter2\n", "hunter2-and-more", "and-more-still", "first-half\"second-half", "USER=admin\nKEY=0123456789", "true"], [Known]);

    [Theory]
    [InlineData("-phunter2.", "-p[redacted].")]
    [InlineData("hunter2-and-more-still", "[redacted]")]
    [InlineData("\"first-half\\\"second-half\"", "\"[redacted]\"")]
    [InlineData("first-half&quot;second-half", "[redacted]&quot;[redacted]")]
    [InlineData("key 0123456789", "key [redacted]")]
    [InlineData("--join-token SWMTKN-1-abc-def and SWMKEY-1-a/b+c", "--join-token [redacted] and [redacted]")]
    [InlineData("Bearer skep_4Yd0-c9_xq4Yd0c9xq4Yd0c9xq4Yd0c9xq4Yd0c9x", "Bearer [redacted]")]
    [InlineData("-----BEGIN EC PRIVATE KEY-----\nabc\n-----END", "[redacted]-----END")]
    [InlineData("peer AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA/A=", "peer [redacted]")]
    [InlineData("POST https://ann:pw@chat.example.com/hook/T0?k=1 failed", "POST https://[redacted]@chat.example.com[redacted] failed")]
    [InlineData($"task {Deleted} ended as Failed: no user x\nnext", $"task {Deleted} ended as Failed: [redacted]\nnext")]
    public void Removes_what_is_confidential(string text, string expected) => Assert.Equal(expected, _redactor.Redact(text));

    [Theory]
    [InlineData("it is true that 10.0.0.1:4242 refuses skep_dispatcher_refused_registrations_total")]
    [InlineData($"task {Known} ended as Failed: no user x")]
    public void Keeps_the_rest(string text) => Assert.Equal(text, _redactor.Redact(text));
}
