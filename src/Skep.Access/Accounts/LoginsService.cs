using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Access.Auditing;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>Creates and ends sessions.</summary>
/// <param name="users">Makes the first administrator, and changes passwords.</param>
/// <param name="store">Holds sessions and links.</param>
/// <param name="passwords">Checks passwords.</param>
/// <param name="audit">Notes each login.</param>
public sealed class LoginsService(ClusterUsers users, ClusterStore store, Passwords passwords, AuditService audit, TimeProvider time)
    : Logins.LoginsBase
{
    public override Task<LogInResponse> LogIn(LogInRequest request, ServerCallContext context)
    {
        request.Client ??= new();
        return request.Link.Length > 0 ? ByLinkAsync(request, context) : ByPasswordAsync(request);
    }

    public override async Task<MakeLinkResponse> MakeLink(MakeLinkRequest request, ServerCallContext context)
    {
        request = request.Provider is null ? request : new() { User = await UserOfAsync(request, context.CancellationToken) };
        string link = Tokens.New();
        await audit.WriteAsync(tx =>
        {
            (MakeLinkRequest purpose, string target) = request switch
            {
                { FirstAdministrator: true } => StoredAccounts.HasAdministrator(tx)
                    ? throw Refusal.Of(StatusCode.FailedPrecondition, "the cluster already has an administrator")
                    : (request, "the first administrator"),
                { User.Length: > 0 } => (new() { User = WithRole(tx, request.User).Person.Name }, request.User),

                // User names have no spaces, so a guest cannot be mistaken for a user.
                { Guest.Length: > 0 } => (new() { Guest = $"{LogText.Printable(request.Guest)} (swarmctl)" }, request.Guest),
                _ => throw Refusal.Invalid("expected one of first_administrator, user and guest"),
            };
            StoredLinks.Add(tx, link, purpose, time.GetUtcNow());
            string who = purpose.HasUser ? "(OpenID Connect)" : Principal.Of(context).Name;
            return new AuditEntry { Who = who, Method = "Logins/MakeLink", Target = target };
        });
        return new MakeLinkResponse { Link = link };
    }

    public override async Task<ChangePasswordResponse> ChangePassword(ChangePasswordRequest request, ServerCallContext context)
    {
        try
        {
            await CheckAsync(request.Name, request.OldPassword, request.Client);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unauthenticated)
        {
            // That code would tell the caller that the session has ended.
            throw Refusal.Denied("the current password is wrong");
        }
        await users.Put(new PutUserRequest { Name = request.Name, Password = request.NewPassword }, context);
        return new ChangePasswordResponse();
    }

    public override Task<ListSessionsResponse> ListSessions(ListSessionsRequest request, ServerCallContext context)
    {
        var paging = new Paging("", request.Offset, request.Limit);
        List<LoginSession> sessions = store.Read(view => StoredSessions.Current(view, time.GetUtcNow()))
            .FindAll(s => request.Name.Length == 0 || s.Name == request.Name);
        return Task.FromResult(new ListSessionsResponse { Sessions = { paging.Page(sessions) }, Total = (uint)sessions.Count });
    }

    public override async Task<LogOutResponse> LogOut(LogOutRequest request, ServerCallContext context)
    {
        await store.WriteAsync(tx => StoredSessions.End(tx, request.SessionId));
        return new LogOutResponse();
    }

    private static StoredAccount WithRole(IStoreView view, string name) =>
        StoredAccounts.Find(view, name) is { Person.Grants.Count: > 0 } account
            ? account
            : throw ProviderAccounts.NoRole(name);

    // The roles are committed even if none is left, so that leaving a group also affects the user's sessions and tokens.
    private async Task<string> UserOfAsync(MakeLinkRequest request, CancellationToken ct)
    {
        ProviderLogin login = request.Provider;
        if (login.Identity is not { Issuer.Length: > 0, Subject.Length: > 0 and <= 255 })
        {
            throw Refusal.Invalid("the provider's login needs an issuer, and a subject of at most 255 characters");
        }
        if (store.Read(view => StoredAccounts.Find(view, login.Name)) is null)
        {
            await users.ImportAsync(login.Name, ct);
        }
        Person person = null!;
        await store.WriteAsync(tx => person = ProviderAccounts.LogIn(tx, login, isByNameOnly: request.HasUser));
        return person.Grants.Count > 0 ? person.Name : throw ProviderAccounts.NoRole(person.Name, login.MapsGroups);
    }

    private async Task<PasswordHash> CheckAsync(string name, string password, LoginClient? client)
    {
        PasswordHash? stored = store.Read(view => StoredAccounts.Find(view, name))?.Password;
        await passwords.CheckAsync(name, password, stored, client?.Address ?? "");
        return stored!;
    }

    private async Task<LogInResponse> ByPasswordAsync(LogInRequest request)
    {
        string name = request.Name.Trim();
        PasswordHash verified = await CheckAsync(name, request.Password, request.Client);
        return await BeginAsync(request.Client, "by password", tx => WithRole(tx, name) is var account && verified.Equals(account.Password)
            ? new LoginSession { Name = account.Person.Name }
            : throw Refusal.NotLoggedIn("the password has just been changed"));
    }

    private async Task<LogInResponse> ByLinkAsync(LogInRequest request, ServerCallContext context)
    {
        MakeLinkRequest purpose = store.Read(view => StoredLinks.PurposeOf(view, request.Link, time.GetUtcNow()));
        string name = purpose.FirstAdministrator ? request.Name.Trim() : purpose.User;
        if (purpose.FirstAdministrator)
        {
            // A refused name or password leaves the link as it is. An earlier try may have made the user and failed afterwards.
            bool isNew = !(await users.List(new(), context)).Names.Contains(name);
            var first = new PutUserRequest { Name = name, Password = request.Password, IsNew = true, ForStreams = false };
            await (isNew ? users.Put(first, context) : (Task)CheckAsync(name, request.Password, request.Client));
        }
        string how = purpose.FirstAdministrator ? "as the first administrator" : purpose.HasUser ? "by OpenID Connect" : "by link";
        return await BeginAsync(request.Client, how, tx =>
        {
            StoredLinks.Use(tx, request.Link, time.GetUtcNow());
            if (purpose.FirstAdministrator)
            {
                StoredAccounts.SetGrant(tx, name, StoredAccounts.AllPermissions);
            }
            return new LoginSession { Name = purpose.HasGuest ? purpose.Guest : name, IsGuest = purpose.HasGuest };
        });
    }

    private async Task<LogInResponse> BeginAsync(LoginClient client, string how, Func<WriteTransaction, LoginSession> admit)
    {
        var response = new LogInResponse { Token = Tokens.New() };
        await audit.WriteAsync(tx =>
        {
            LoginSession session = response.Session = admit(tx);
            (session.Id, session.Client) = (Tokens.Hash(response.Token), client);
            StoredSessions.Begin(tx, session, time.GetUtcNow());
            return new AuditEntry { Who = session.Name, Address = client.Address, Method = "Logins/LogIn", Detail = how };
        });
        return response;
    }
}
