using Skep.V1;

namespace Skep.Router.Serving;

/// <summary>The responses to ACME's HTTP-01 challenges.</summary>
internal sealed class AcmeChallenges
{
    private const string Directory = "/.well-known/acme-challenge/";

    private volatile Dictionary<(string Host, string Token), string> _responses = [];

    public void Set(IReadOnlyCollection<AcmeChallenge> all) => _responses = all
        .DistinctBy(static challenge => (challenge.Host, challenge.Token))
        .ToDictionary(static challenge => (challenge.Host, challenge.Token), static challenge => challenge.Response);

    public string? Find(ReadOnlySpan<char> host, string path) => path.StartsWith(Directory, StringComparison.Ordinal)
        ? _responses.GetValueOrDefault((host.ToString().ToLowerInvariant(), path[Directory.Length..]))
        : null;
}
