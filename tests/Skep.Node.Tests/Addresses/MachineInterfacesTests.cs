using Skep.Node.Addresses;

namespace Skep.Node.Tests.Addresses;

public sealed class MachineInterfacesTests
{
    [Fact]
    public void A_list_that_is_torn_by_a_change_is_read_again()
    {
        int reads = 0;

        Assert.Empty(MachineInterfaces.List(() => ++reads < 3 ? throw new ArgumentException("invalid address") : []));

        Assert.Equal(3, reads);
    }

    [Fact]
    public void A_lasting_failure_is_an_error_that_the_data_path_survives() =>
        Assert.Throws<IOException>(
            static () => MachineInterfaces.List(static () => throw new ArgumentException("invalid")));
}
