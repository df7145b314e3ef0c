using System.Net;
using Skep.Linux.Netlink;

namespace Skep.Linux.Tests;

public sealed class Netlink_requests
{
    private const int Loopback = 1;

    [Fact]
    public void Dump_the_loopback_address_as_permanent() => Assert.Contains((IPAddress.Loopback, false), RouteNetlink.Addresses());

    [Fact]
    public void Find_no_XDP_program_on_the_loopback() => Assert.Null(RouteNetlink.XdpProgram(Loopback));

    [Fact]
    public void Report_the_error_of_the_kernel() =>
        Assert.Contains("(errno 19)", Assert.Throws<IOException>(() => RouteNetlink.XdpProgram(int.MaxValue)).Message);

    [Fact]
    public void Collect_padded_messages_until_the_dump_is_done()
    {
        var payloads = new List<byte[]>();
        Assert.False(NetlinkSocket.Parse([.. Message(20, 1), 0, 0, 0, .. Message(20, 2, 3)], payloads));
        Assert.True(NetlinkSocket.Parse(Message(3, 0, 0, 0, 0), payloads));
        Assert.Equal<byte[]>([[1], [2, 3]], payloads);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(19)]
    public void Reject_a_truncated_message(int length) =>
        Assert.Throws<IOException>(() => NetlinkSocket.Parse(Message(20, 1, 2, 3, 4).AsSpan(0, length), []));

    [Theory]
    [InlineData(3600u, true)]
    [InlineData(uint.MaxValue, false)]
    public void Tell_a_leased_address_by_its_lifetime(uint seconds, bool isLeased) => Assert.Equal(
        (IPAddress.Parse("192.0.2.1"), isLeased),
        RouteNetlink.ReadAddress([.. new byte[8], .. Tlv(2, 192, 0, 2, 1), .. Tlv(6, [0, 0, 0, 0, .. BitConverter.GetBytes(seconds)])]));

    [Fact]
    public void Find_an_XDP_program_in_nested_attributes() => Assert.Equal(
        7u,
        RouteNetlink.ReadXdpProgram([.. new byte[16], .. Tlv(3, 1), 0, 0, 0, .. Tlv(0x8000 | 43, Tlv(6, BitConverter.GetBytes(7u)))]));

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public void Stop_at_an_attribute_with_an_invalid_length(byte length) =>
        Assert.True(NetlinkAttributes.Find([length, 0, 1, 0, .. Tlv(1)], 1).IsEmpty);

    private static byte[] Message(ushort type, params byte[] payload) =>
        [.. BitConverter.GetBytes(16 + payload.Length), .. BitConverter.GetBytes(type), .. new byte[10], .. payload];

    private static byte[] Tlv(ushort type, params byte[] value) =>
        [.. BitConverter.GetBytes((ushort)(4 + value.Length)), .. BitConverter.GetBytes(type), .. value];
}
