using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Control;
using Skep.Manager.Routing.Certificates;
using Skep.Manager.Tests.Support;
using Skep.Manager.Watch;
using Skep.Store.Backups;

namespace Skep.Manager.Tests.Routing.Certificates;

public sealed class Private_keys_of_sites : SimulatedLeader
{
    [Fact]
    public async Task Are_withheld_by_the_control_API_and_by_watches()
    {
        await CreateAllKindsAsync();
        var control = new ControlService(Store, null!, new(Time), Time, NullLogger<ControlService>.Instance);
        using var call = Call.From("manager");
        List<Resource> withKeys = Store.Read(static view => view.List<Resource>().Where(HasKey).ToList());

        Assert.Equal(4, withKeys.DistinctBy(static r => r.Kind).Count());
        Assert.False(HasKey(await control.ListResources(new(), call)));
        foreach (Resource stored in withKeys)
        {
            Assert.False(HasKey(WatchedObject.Of(stored)));
            Assert.False(HasKey(await control.GetResource(new() { ResourceId = stored.Id }, call)));
            Assert.False(
                HasKey(await control.UpdateResource(new() { ResourceId = stored.Id, ResourceVersion = stored.Meta.Version }, call)));
            Assert.True(HasKey(Store.Read(view => view.Get<Resource>(stored.Id))!));
        }
    }

    [Fact]
    public async Task Are_in_a_backup_from_which_a_cluster_continues_without_new_orders()
    {
        await CreateAllKindsAsync();
        using var file = new MemoryStream();
        (ulong version, Snapshot content) = StoreBackup.Capture(Store);
        StoreBackup.Write(content, file, CancellationToken.None);
        file.Position = 0;

        await using var restored = new SimulatedLeader();
        restored.Store.Restore(version, StoreBackup.Read(file));
        await restored.Store.RemoveServiceAsync("slow");
        await restored.RunAsync(days: 1);

        Assert.Equal((Served()!, Served("shop.internal")!), (restored.Served()!, restored.Served("shop.internal")!));
        Assert.Equal(Store.Read(StoredCertificates.PrivateCa.All), restored.Store.Read(StoredCertificates.PrivateCa.All));
        Assert.Equal(Store.Read(StoredCertificates.Account.All), restored.Store.Read(StoredCertificates.Account.All));
        Assert.All(restored.Authority.Requests, static request => Assert.Equal("/directory", request.Path));
    }

    private static bool HasKey(IMessage message) => Encoding.Latin1.GetString(message.ToByteArray()).Contains("PRIVATE KEY");

    private async Task CreateAllKindsAsync()
    {
        Authority.Delay = static host => host == Shop ? TimeSpan.Zero : TimeSpan.FromDays(1);
        await TurnOnAcmeAsync();
        await Store.RouteAsync("shop", $"{Shop} shop.internal");
        await Store.RouteAsync("slow", "slow.example.com");
        await RunAsync(seconds: 10);
    }
}
