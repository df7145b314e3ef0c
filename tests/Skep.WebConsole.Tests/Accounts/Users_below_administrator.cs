using Skep.Access.Accounts;

namespace Skep.WebConsole.Tests.Accounts;

public sealed class Users_below_administrator : TestConsole
{
    [Theory]
    [InlineData("none", false)]
    [InlineData("administrator", false)]
    [InlineData("administrator for team=shop", true)]
    [InlineData("operator", true)]
    [InlineData("operator for team=shop", true)]
    [InlineData("viewer+shell", true)]
    public async Task Are_those_with_a_role_who_do_not_administer_the_cluster(string grant, bool isRestricted)
    {
        using RestrictedUsers following = new(Store), fresh = new(Store);
        Assert.False(following.Exist());

        await Users.Put(new() { Name = "ann", Password = Password, IsNew = true }, CallOf.ControlSocket);
        await GrantAsync("ann", grant);

        Assert.Equal((isRestricted, isRestricted), (following.Exist(), fresh.Exist()));
    }

    [Fact]
    public async Task End_with_a_promotion_or_a_removal()
    {
        using var users = new RestrictedUsers(Store);
        await UserAsync("ann", "operator for team=shop");
        await UserAsync("bob", "viewer");
        Assert.True(users.Exist());

        await GrantAsync("ann", "administrator");
        Assert.True(users.Exist());
        await Users.Remove(new() { Name = "bob" }, CallOf.ControlSocket);
        Assert.False(users.Exist());
    }

    [Fact]
    public async Task Are_noticed_after_more_commits_than_are_buffered()
    {
        using var users = new RestrictedUsers(Store);
        await UserAsync("ann", "administrator");
        Assert.False(users.Exist());

        for (int i = 0; i < 300; i++)
        {
            await GrantAsync("ann", i % 2 == 0 ? "administrator+shell" : "administrator");
        }
        await GrantAsync("ann", "viewer");

        Assert.True(users.Exist());
    }
}
