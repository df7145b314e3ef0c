using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Accounts;

/// <summary>Shows and sets the users' roles.</summary>
public sealed class PeopleService(ClusterStore store, UserSync sync) : People.PeopleBase
{
    private const int MaxLabelLength = 256;

    public override Task<ListPeopleResponse> List(ListPeopleRequest request, ServerCallContext context)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        List<string> names = [.. sync.Names().Where(name => paging.Matches(name))];
        return Task.FromResult(store.Read(view => new ListPeopleResponse
        {
            People = { paging.Page(names).Select(name => StoredAccounts.Find(view, name)?.Person ?? new Person { Name = name }) },
            Total = (uint)names.Count,
        }));
    }

    public override async Task<Person> AllowOpenId(AllowOpenIdRequest request, ServerCallContext context)
    {
        await sync.SyncAsync(request.Name, context.CancellationToken);
        Person person = null!;
        await store.WriteAsync(tx => person = ProviderAccounts.Allow(tx, request.Name));
        return person;
    }

    public override async Task<Person> SetRole(SetRoleRequest request, ServerCallContext context)
    {
        if (request.Grant is not { } grant || !Enum.IsDefined(grant.Role))
        {
            throw Refusal.Invalid("expected a grant with the role NONE, VIEWER, OPERATOR or ADMINISTRATOR");
        }
        if (grant.Label.Length > 0
            && (grant.Label.Length > MaxLabelLength || grant.Label.IndexOf('=') < 1 || grant.Label.Any(char.IsControl)))
        {
            throw Refusal.Invalid(
                $"invalid label '{LogText.Printable(grant.Label)}': expected KEY=VALUE, of at most {MaxLabelLength} characters");
        }
        if (store.Read(view => StoredAccounts.Find(view, request.Name)) is null)
        {
            await sync.SyncAsync(request.Name, context.CancellationToken);
        }
        Person person = null!;
        await store.WriteAsync(tx =>
        {
            // The rule has checked this too, but two administrators may demote each other concurrently.
            if (Principal.Of(context).IsUser)
            {
                StoredAccounts.RequireAdministratorAfter(tx, request.Name, grant);
            }
            person = StoredAccounts.SetGrant(tx, request.Name, grant);
        });
        return person;
    }
}
