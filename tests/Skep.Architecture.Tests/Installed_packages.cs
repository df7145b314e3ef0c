namespace Skep.Architecture.Tests;

/// <summary>What <c>./test --install</c> does to the machine, with stand-ins for apt-get and systemctl.</summary>
public sealed class Installed_packages : IDisposable
{
    // The package starts its service unless the policy forbids it, and enables it in any case.
    private const string Script =
        """
        mkdir eng && cp "$0/eng/prepare.sh" eng && . eng/prepare.sh
        service_policy=$PWD/policy
        echo 'ours.service enabled' >units
        apt-get() {
          [ "$("$service_policy"; echo $?)" = 101 ] || echo started
          echo 'ssh.service enabled' >>units
          return "$result"
        }
        mkdir bin && PATH=$PWD/bin:$PATH
        printf '#!/bin/sh\nif [ $1 = disable ]; then echo "$@"; else cat units; fi\n' >bin/systemctl && chmod +x bin/systemctl
        result=$1
        install_without_services openssh-server || echo failed
        [ ! -e policy ] || echo 'the policy is left'
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-install-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("0", "disable ssh.service\n")]
    [InlineData("100", "disable ssh.service\nfailed\n")]
    public void Start_no_service_now_or_at_the_next_boot(string exitCode, string output) =>
        Assert.Equal((0, output), Bash.Run(_directory, Script, exitCode));
}
