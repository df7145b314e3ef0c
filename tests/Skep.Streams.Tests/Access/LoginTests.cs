using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Skep.Api;
using Skep.Streams.Access;
using Skep.V1;

namespace Skep.Streams.Tests.Access;

/// <summary>Logins by SCRAM, and the limit for those that fail.</summary>
public sealed class LoginTests
{
    private static readonly TimeSpan Start = TimeSpan.FromHours(1);

    // The example of RFC 7677.
    private const string Password = "pencil";
    private const string ClientNonce = "rOprNGfwEbeRWgbNEkqO";
    private const string ServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";

    [Fact]
    public void The_exchange_is_that_of_the_standards_example()
    {
        ScramExchange exchange = Begin(out string first);
        Assert.Equal("r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", first);
        string? last = exchange.End(
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
        Assert.Equal("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", last);
    }

    [Fact]
    public void Librdkafka_repeats_its_part_of_the_nonce()
    {
        ScramExchange exchange = Begin(out _);
        Assert.Null(exchange.End($"c=biws,r={ClientNonce}{ClientNonce}{ServerNonce},p={Convert.ToBase64String(new byte[32])}"));
    }

    [Fact]
    public void A_wrong_proof_is_refused()
    {
        ScramExchange exchange = Begin(out _);
        Assert.Null(exchange.End(
            "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=AHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
    }

    [Theory]
    [InlineData("")]
    [InlineData("p=tls-unique,,n=user,r=1")]
    [InlineData("n,,n=user")]
    public void What_is_no_first_message_is_refused(string message) =>
        Assert.Throws<FormatException>(() => new ScramExchange(1, ServerNonce).Begin(message));

    [Fact]
    public void A_message_of_another_login_is_refused()
    {
        ScramExchange exchange = Begin(out _);
        Assert.Throws<FormatException>(() => exchange.End("c=biws,r=another,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
    }

    [Fact]
    public void A_password_is_right_by_what_is_kept_of_it_with_each_mechanism() => Assert.All(Scram.Prove(Password), static proof =>
    {
        Assert.True(Scram.Matches(proof, Password));
        Assert.False(Scram.Matches(proof, "Pencil"));
    });

    [Fact]
    public void Ten_mistakes_are_forgiven_and_then_one_every_six_seconds()
    {
        var limit = new LoginLimit();
        for (int i = 0; i < LoginLimit.MaxPerUser; i++)
        {
            Assert.Equal(TimeSpan.Zero, limit.Wait("10.0.0.7", "alice", Start));
            limit.Fail("10.0.0.7", "alice", Start);
        }

        Assert.Equal(LoginLimit.UserPause, limit.Wait("10.0.0.7", "alice", Start));
        Assert.Equal(TimeSpan.Zero, limit.Wait("10.0.0.7", "alice", Start + LoginLimit.UserPause));
        Assert.Equal(TimeSpan.Zero, limit.Wait("10.0.0.7", "bob", Start));
        Assert.Equal(TimeSpan.Zero, limit.Wait("10.0.0.8", "alice", Start));
    }

    [Fact]
    public void Who_logs_in_has_all_mistakes_forgiven()
    {
        var limit = new LoginLimit();
        for (int i = 0; i < 2 * LoginLimit.MaxPerUser; i++)
        {
            limit.Fail("10.0.0.7", "alice", Start);
        }

        Assert.Equal(LoginLimit.UserPause, limit.Wait("10.0.0.7", "alice", Start));
        limit.Succeed("10.0.0.7", "alice");
        Assert.Equal(TimeSpan.Zero, limit.Wait("10.0.0.7", "alice", Start));
    }

    [Fact]
    public void An_address_that_tries_very_many_names_is_refused_with_all_of_them()
    {
        var limit = new LoginLimit();
        for (int i = 0; i < LoginLimit.MaxPerAddress; i++)
        {
            limit.Fail("10.0.0.7", $"user {i}", Start);
        }

        Assert.True(limit.Wait("10.0.0.7", "another", Start) > TimeSpan.Zero);
        Assert.Equal(TimeSpan.Zero, limit.Wait("10.0.0.8", "another", Start));
    }

    private static ScramExchange Begin(out string answer)
    {
        byte[] salt = Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ==");
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(Password), salt, 4096, HashAlgorithmName.SHA256, 32);
        PasswordProof proof = Scram.Prove(1, 4096, salt, salted);
        Assert.Equal(ByteString.CopyFrom(salt), proof.Salt);
        var exchange = new ScramExchange(1, ServerNonce);
        Assert.Equal("user", exchange.Begin($"n,,n=user,r={ClientNonce}"));
        answer = exchange.Challenge(proof);
        return exchange;
    }
}
