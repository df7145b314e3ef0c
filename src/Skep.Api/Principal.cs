using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Api;

/// <summary>Who made a call. Handlers get it from <see cref="Of"/>, on whichever manager the call arrived.</summary>
/// <param name="Name">The name in the audit log. Names in parentheses are not users.</param>
/// <param name="Address">Where the call came from, if that is known.</param>
/// <param name="IsUser">Whether the caller has a session, and not the control socket or a node's certificate.</param>
public sealed record Principal(string Name, string Address = "", bool IsUser = false)
{
    /// <summary>The key of the principal in <c>ServerCallContext.UserState</c>.</summary>
    public const string Key = "skep.principal";

    /// <summary>A client of any manager's control socket.</summary>
    public static readonly Principal ControlSocket = new("(control socket)");

    /// <summary>The account on its manager of a client of the control socket; empty if it is not known.</summary>
    public string SystemUser { get; init; } = "";

    /// <summary>A user's roles, as the responding manager knows them; empty if the user's console has not sent the session.</summary>
    public IReadOnlyList<V1.Grant> Grants { get; init; } = [];

    /// <summary>Who revisions and deployments name as their author.</summary>
    public string Author => SystemUser.Length > 0 ? $"{SystemUser} {Name}" : Name;

    /// <summary>Whether an error may name an object with these labels.</summary>
    public bool Sees(Annotations? target) =>
        !IsUser || Grants.Any(grant => grant.Label.Length == 0 || new LabelScope([grant.Label]).Allows(target));

    /// <summary>A client of the control socket with its account.</summary>
    public static Principal OfSystemUser(string user) =>
        user.Length > 0 ? ControlSocket with { SystemUser = user, Address = $"system user {user}" } : ControlSocket;

    /// <summary>The name under which a user's session or token appears in the audit log and in revisions.</summary>
    public static string NameOf(V1.LoginSession session) =>
        session.TokenName.Length > 0 ? $"{session.Name} (token {session.TokenName})" : session.Name;

    /// <summary>A client with a node's certificate.</summary>
    public static Principal Node(string nodeId, string? address) => new($"(node {nodeId})", address ?? "");

    /// <summary>The caller of a handler.</summary>
    public static Principal Of(ServerCallContext? context) =>
        context is not null && context.UserState.TryGetValue(Key, out object? known) ? (Principal)known : ControlSocket;
}
