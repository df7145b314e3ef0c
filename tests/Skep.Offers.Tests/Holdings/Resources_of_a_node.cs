using CsCheck;
using Skep.Offers.Holdings;

namespace Skep.Offers.Tests.Holdings;

public sealed class Resources_of_a_node
{
    private static readonly Gen<uint[]> SomePorts = Gen.UInt[1, 40].Array[0, 30];

    [Fact]
    public void Ports_add_and_subtract_as_sets() => Gen.Select(SomePorts, SomePorts).ForAll((a, b) =>
    {
        Assert.Equal(PortSet.Of(a.Except(b)), PortSet.Of(a) - PortSet.Of(b));
        Assert.Equal(a.Union(b).Order().Select(p => (int)p), (PortSet.Of(a) + PortSet.Of(b)).Ports);
        Assert.Equal(!b.Except(a).Any(), PortSet.Of(a).Contains(PortSet.Of(b)));
    });

    [Fact]
    public void Tasks_can_share_all_the_memory_that_an_offer_names() =>
        Gen.Select(Gen.Long[0, 1L << 40], Gen.Double[0, 1]).ForAll((bytes, part) =>
        {
            double offered = MesosUnits.Mebibytes(bytes), first = Math.Round(offered * part, 3);

            Assert.True(MesosUnits.Bytes(first) + MesosUnits.Bytes(offered - first) <= bytes);
            Assert.Equal(offered, MesosUnits.Mebibytes(MesosUnits.Bytes(offered)));
        });
}
