using Grpc.Core;
using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.WebConsole.Accounts;

/// <summary>Shows and sets the users' roles.</summary>
/// <param name="users">Knows the users.</param>
/// <param name="store">Holds the roles.</param>
public sealed class PeopleService(ClusterUsers users, ClusterStore store) : People.PeopleBase
{
    private const int MaxLabelLength = 256;

    public override async Task<ListPeopleResponse> List(ListPeopleRequest request, ServerCallContext context)
    {
        var paging = new Paging(request.Search, request.Offset, request.Limit);
        List<string> names = [.. (await users.List(new(), context)).Names.Where(name => paging.Matches(name))];
        return store.Read(view => new ListPeopleResponse
        {
            People = { paging.Page(names).Select(name => StoredAccounts.Find(view, name)?.Person ?? new Person { Name = name }) },
            Total = (uint)names.Count,
        });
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
                $"'{ConsoleLog.Printable(grant.Label)}' is no label: expected KEY=VALUE, of at most {MaxLabelLength} characters");
        }
        if (!(await users.List(new(), context)).Names.Contains(request.Name))
        {
            throw Refusal.Of(StatusCode.NotFound, $"there is no user '{ConsoleLog.Printable(request.Name)}': swarmctl user add makes one");
        }
        Person person = null!;
        await store.WriteAsync(tx => person = StoredAccounts.SetGrant(tx, request.Name, grant));
        return person;
    }
}
