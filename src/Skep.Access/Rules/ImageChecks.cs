using Google.Protobuf.Collections;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>
/// The rules for the cluster's images. They pass the labels of the caller's operator roles to the leader, which compares them with the
/// name's labels in the transaction that changes it.
/// </summary>
internal static class ImageChecks
{
    public const string Needs = "the operator role for one of the image's labels";

    public static void Push(Caller caller, PushImageRequest request)
    {
        Narrow(caller, request.AnyLabel);
        StackNameChecks.CheckLabel(caller, Permission.Operate, new() { Labels = { request.Labels } });
    }

    public static void Upload(Caller caller, BlobUpload first) => Push(caller, first.Image ??= new());

    public static void Remove(Caller caller, RemoveImageRequest request) => Narrow(caller, request.AnyLabel);

    public static void Resolve(Caller caller, ResolveImageRequest request)
    {
        // A deployment will add the label of the stack's owner.
        if (request.Labels.GetValueOrDefault(StackLabels.Namespace) is { } name)
        {
            StackAccess stack = SharedKinds.AccessOf(caller.View, name);
            if (stack.Owner.Length == 0 && !caller.Operates(stack))
            {
                stack.Owner = StackOwners.TeamOf(caller.OperatedLabels, [new() { Labels = { request.Labels } }]) ?? "";
            }
            stack.AddOwnerTo(request.Labels);
        }
        caller.Require(Permission.Operate, new() { Labels = { request.Labels } }, "resolving an image for a service");
        Use(caller, request.Image, request.Labels);
    }

    /// <summary>A user can add any label to a service, so the labels that give it an image must also give the user that image.</summary>
    public static void Use(Caller caller, string image, IReadOnlyDictionary<string, string>? serviceLabels)
    {
        if (ClusterImage.Named(image) is { } named && (named.Digest is null || ClusterImage.Is(image))
            && SharedKinds.ImageNames.Find(caller.View, SharedKinds.KeyOfImageName(named.Name)) is { Labels.Count: > 0 } name
            && name.Labels.All(label => serviceLabels?.GetValueOrDefault(label.Key) == label.Value))
        {
            caller.Require(Permission.Operate, new() { Labels = { name.Labels } }, $"using image {named.Name}");
        }
    }

    private static void Narrow(Caller caller, RepeatedField<string> anyLabel)
    {
        string[] labels = caller.RequireSomewhere(Permission.Operate);
        anyLabel.Clear();
        anyLabel.Add(labels);
    }
}
