using System.Net;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Examples;

/// <summary>A backup of the shop that outlasts its cluster, and the restore on a machine that has never seen the shop.</summary>
internal sealed class ShopDisaster : IDisposable
{
    private readonly DirectoryInfo _offsite = Directory.CreateTempSubdirectory("skep-offsite-");
    private string[] _acknowledged = [];

    private string Passphrase => Path.Combine(_offsite.FullName, "passphrase");

    public async Task BackUpAsync(ShopCluster shop, Customers customers)
    {
        await File.WriteAllTextAsync(Passphrase, "correct horse battery staple");
        await shop.CtlAsync("repository", "add", "offsite", _offsite.FullName, "--passphrase-file", Passphrase);
        _acknowledged = customers.Acknowledged;

        string output = await shop.CtlAsync("stack", "backup", "shop");

        Assert.Matches("registry image postgres:15.*\n  swarmd flag --coordination\n", output);
    }

    public async Task RestoreOnANewMachineAsync()
    {
        await using LanCluster c = await ShopCluster.StartNodesAsync(1);
        await ShopFiles.ImportPostgresAsync(c[1].Machine.Engine);
        await using var shop = new ShopCluster(c);

        string[] restore = ["stack", "restore", "shop", "--repository", _offsite.FullName, "--passphrase-file", Passphrase];
        _ = (await Shell.RunAsync(Programs.Swarmctl, ["-s", c.Skep.Socket, .. restore], timeout: TimeSpan.FromMinutes(5))).Ok;

        using HttpClient http = c.Outside.Network.CreateHttpClient();
        http.DefaultRequestHeaders.Host = ShopCluster.Host;
        await c.UntilAsync("it takes a new order", () => TryOrderAsync(http, c[1].Address));
        await Wait.Until(
            "every acknowledged order is stored",
            async () => !_acknowledged.Append("after").Except(await shop.QueryAsync("select id from orders")).Any(),
            shop.DescribeAsync);
        Assert.Equal(["0"], await shop.QueryAsync("select (select sum(sold) from totals) - count(*) from orders"));
        Assert.DoesNotContain("shop_migrate", await c.Skep.OkAsync("stack", "services", "shop"), StringComparison.Ordinal);
    }

    public void Dispose() => _offsite.Delete(recursive: true);

    private static async Task<bool> TryOrderAsync(HttpClient http, IPAddress router)
    {
        using var order = new StringContent("""{"id": "after", "product": "honey", "quantity": 1}""");
        using HttpResponseMessage response = await http.PostAsync(new Uri($"http://{router}/orders"), order);
        return response.StatusCode == HttpStatusCode.Accepted;
    }
}
