namespace Skep.Acceptance.Docs;

public sealed class Examples_in_the_docs
{
    private const string OneManager = """
        cd "$(mktemp -d)"
        export SWARM_SOCKET=$PWD/control/swarm.sock
        swarmd -d node --listen-control-api $SWARM_SOCKET --listen-remote-api 127.0.0.1:4242 >node.log 2>&1 &
        until swarmctl node ls 2>/dev/null | grep -q READY; do sleep 0.2; done

        """;

    [Theory]
    [InlineData("../README.md", OneManager)]
    [InlineData("concepts/streams.md", "")]
    [InlineData("concepts/pipelines.md", "")]
    public Task Print_what_the_page_shows(string page, string setup)
    {
        Programs.Need();
        return GuideTour.FollowAsync(page, setup);
    }
}
