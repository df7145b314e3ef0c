using Google.Protobuf;
using Grpc.Core;
using Skep.Access.Auditing;
using Skep.Access.Calls;
using Skep.Access.Rules;
using Skep.Access.Tests.Support;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Tests;

public sealed class Permissions_for_images : IDisposable
{
    private readonly ClusterStore _store = new(TimeProvider.System);

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("operator for team=a, viewer for team=b", "team=a")]
    [InlineData("operator for team=a, viewer", "team=a")]
    [InlineData("operator", "")]
    public void The_leader_gets_the_labels_of_the_operator_role_and_not_those_of_the_request(string grants, string labels)
    {
        PushImageRequest[] pushes = [.. Enumerable.Range(0, 3).Select(static _ => new PushImageRequest { AnyLabel = { "team=b" } })];
        var remove = new RemoveImageRequest { AnyLabel = { "team=b" } };

        Check(grants, "StartPush", pushes[0]);
        Check(grants, "Upload", new BlobUpload { Image = pushes[1] });
        Check(grants, "FinishPush", pushes[2]);
        Check(grants, "Remove", remove);

        Assert.All(pushes.Select(static p => p.AnyLabel).Append(remove.AnyLabel), given => Assert.Equal(labels, string.Join(',', given)));
    }

    [Theory]
    [InlineData("StartPush")]
    [InlineData("Upload")]
    [InlineData("FinishPush")]
    [InlineData("Remove")]
    [InlineData("Resolve")]
    public void A_viewer_is_denied(string method) => Assert.Equal(
        StatusCode.PermissionDenied,
        Assert.Throws<RpcException>(
            () => Check("viewer", method, CallCatalogue.Get($"ClusterImages/{method}").ParseRequest(""))).StatusCode);

    [Fact]
    public void Resolving_needs_the_role_for_the_services_labels()
    {
        Check("operator for team=a", "Resolve", new ResolveImageRequest { Labels = { ["team"] = "a" } });
        Assert.Throws<RpcException>(() => Check("operator for team=a", "Resolve", new ResolveImageRequest { Labels = { ["team"] = "b" } }));
    }

    [Fact]
    public async Task Adding_the_labels_of_an_image_to_a_service_does_not_give_access_to_it()
    {
        await _store.UpdateAsync(static tx => SharedKinds.ImageNames.Put(
            tx, SharedKinds.KeyOfImageName("api"), new() { Name = "api", Labels = { ["owner"] = "a" } }));
        var request = new ResolveImageRequest { Image = "api:1", Labels = { ["team"] = "b", ["owner"] = "a" } };

        Check("operator for owner=a", "Resolve", request);
        Assert.Contains(
            "using image api",
            Assert.Throws<RpcException>(() => Check("operator for team=b", "Resolve", request)).Status.Detail,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ImageBlobs/Fetch")]
    [InlineData("ImageReplicas/Inventory")]
    [InlineData("ImageReplicas/Replicate")]
    [InlineData("ImageReplicas/FindLastCopies")]
    public void No_user_reaches_the_blobs(string method) => Assert.Null(CallCatalogue.Get(method).Needs);

    [Fact]
    public void The_audit_log_names_the_image_and_its_digest()
    {
        var request = new PushImageRequest { Name = "web:1", Digest = "sha256:" + new string('a', 64) };

        AuditEntry entry = _store.Read(view => AuditText.Describe("ann", "", "ClusterImages/FinishPush", request, view));

        Assert.Equal(("web:1", request.Digest), (entry.Target, entry.Detail));
    }

    private void Check(string grants, string method, IMessage request) => CallCatalogue.Get($"ClusterImages/{method}").Rule.Users.Check(
        new Caller(new Person { Name = "ann", Grants = { grants.Split(", ").Select(Grants.Parse) } }, new(), _store.Read(static v => v)),
        request);
}
