using Skep.Streams.Compaction;

namespace Skep.Streams.Tests.Storage;

public sealed class KeyMapTests
{
    [Fact]
    public void A_full_map_refuses_new_keys_and_still_updates_known_ones()
    {
        var map = new KeyMap(2);
        map.Reset(2);

        bool[] taken = [map.TrySet(""u8, 0), map.TrySet("b"u8, 1), map.TrySet("c"u8, 2), map.TrySet("b"u8, 3)];

        Assert.Equal([true, true, false, true], taken);
        Assert.Equal((0L, 3L, -1L), (map.LastOffsetOf(""u8), map.LastOffsetOf("b"u8), map.LastOffsetOf("c"u8)));
    }

    [Fact]
    public void It_takes_offsets_up_to_32_bits_after_the_first()
    {
        const long First = 5_000_000_000, Last = First + uint.MaxValue - 1;
        var map = new KeyMap(3);
        map.Reset(3);

        bool[] taken = [map.TrySet("a"u8, First), map.TrySet("b"u8, Last), map.TrySet("a"u8, Last + 1)];

        Assert.Equal([true, true, false], taken);
        Assert.Equal((First, Last), (map.LastOffsetOf("a"u8), map.LastOffsetOf("b"u8)));
    }

    // From: openssl mac -macopt hexkey:000102030405060708090a0b0c0d0e0f SIPHASH
    [Theory]
    [InlineData("", "A3817F04BA25A8E66DF67214C7550293")]
    [InlineData("abc", "BB96C3A813C9903E3325EF616045ABB8")]
    [InlineData("12345678", "86DA31E21D1241E0E933A215F9E2FAAE")]
    [InlineData("a key of 19 letters", "0FEDAD81DA5FC7648EA2832FBD5CBDF2")]
    public void The_hash_is_SipHash(string key, string expected)
    {
        var hash = new SipHash(Convert.FromHexString("000102030405060708090a0b0c0d0e0f"));

        (ulong low, ulong high) = hash.Of(System.Text.Encoding.UTF8.GetBytes(key));

        Assert.Equal(expected, Convert.ToHexString([.. BitConverter.GetBytes(low), .. BitConverter.GetBytes(high)]));
    }
}
