using System.Security.Cryptography;
using System.Text;
using Skep.V1;

namespace Skep.Store;

/// <summary>The stored messages that both the control plane and authorization read.</summary>
public static class SharedKinds
{
    /// <summary>The kind of the resources in <see cref="Accounts"/>.</summary>
    public const string Account = "skep.account.v1";

    /// <summary>The kind of the resources in <see cref="UserChanges"/>.</summary>
    public const string UserChange = "skep.user-change.v1";

    /// <summary>The kind of the resources in <see cref="Hosts"/>.</summary>
    public const string Host = "skep.host.v1";

    /// <summary>The kind of the resources in <see cref="ImageNames"/>.</summary>
    public const string ImageName = "skep.image-name.v1";

    /// <summary>The users, by their names in lower case.</summary>
    public static StoredKind<StoredAccount> Accounts { get; } = new(Account, StoredAccount.Parser);

    /// <summary>The changes of users that streams has not applied yet, by the users' names.</summary>
    public static StoredKind<StoredUserChange> UserChanges { get; } = new(UserChange, StoredUserChange.Parser);

    /// <summary>The claims on the hosts of routes, by host. Routes without a host have the empty key.</summary>
    public static StoredKind<StoredHost> Hosts { get; } = new(Host, StoredHost.Parser);

    /// <summary>The settings for HTTP routing and certificates: one message, or none.</summary>
    public static StoredKind<RoutingSettings> Routing { get; } = new("skep.routing-settings.v1", RoutingSettings.Parser);

    /// <summary>The names of the cluster's images, by <see cref="KeyOfImageName"/>.</summary>
    public static StoredKind<StoredImageName> ImageNames { get; } = new(ImageName, StoredImageName.Parser);

    /// <summary>The latest deployment of each stack, by <see cref="KeyOfStack"/>.</summary>
    public static StoredKind<StoredDeployment> Deployments { get; } = new("skep.deployment.v1", StoredDeployment.Parser);

    /// <summary>The owner, volumes and grants of each stack that has any, by <see cref="KeyOfStack"/>.</summary>
    public static StoredKind<StackAccess> StackAccess { get; } = new("skep.stack-access.v1", V1.StackAccess.Parser);

    /// <summary>The generated values and the package of each stack that has any, by <see cref="KeyOfStack"/>.</summary>
    public static StoredKind<StoredInstallation> Installations { get; } =
        new(ConfidentialKinds.Prefix + "installation.v1", StoredInstallation.Parser);

    /// <summary>The entry of a stack in <see cref="Installations"/>, or null.</summary>
    public static StoredInstallation? InstallationOf(IStoreView view, string stack) => Installations.Find(view, KeyOfStack(stack));

    /// <summary>The entry of a stack in <see cref="StackAccess"/>, or an empty one.</summary>
    public static StackAccess AccessOf(IStoreView view, string stack) =>
        StackAccess.Find(view, KeyOfStack(stack)) ?? new() { Name = stack };

    /// <summary>The key of a name in <see cref="ImageNames"/>.</summary>
    public static string KeyOfImageName(string name) => HashOf(name);

    /// <summary>The key of a stack in <see cref="Deployments"/>.</summary>
    public static string KeyOfStack(string stack) => HashOf(stack);

    // Names in the store are case-insensitive, but those of images and stacks are not.
    private static string HashOf(string name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
