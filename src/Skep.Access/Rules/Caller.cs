using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>An authenticated user, and the cluster's objects at the time of a call. It is valid during one read.</summary>
internal sealed record Caller(Person Person, LoginSession Session, IStoreView View)
{
    /// <summary>Set while a deployment is checked.</summary>
    public CheckedDeployment? Deployment { get; init; }

    /// <summary>Returns what begins an error about a field of the object that is checked, such as its file and line.</summary>
    public Func<string, string> Locate { get; init; } = static _ => "";

    /// <summary>The labels of the user's operator roles; an empty one stands for the whole cluster.</summary>
    public IEnumerable<string> OperatedLabels => Person.Grants.Where(Permission.Operate.IsIn).Select(static grant => grant.Label);

    /// <summary>The objects that can belong to a stack.</summary>
    public IEnumerable<IStoreObject> StackableObjects =>
        [.. View.List<Service>(), .. View.List<Network>(), .. View.List<Secret>(), .. View.List<Config>()];

    /// <summary>Those objects by their stack. They are read once, because a request can declare thousands of objects.</summary>
    public ILookup<string?, IStoreObject> ObjectsByStack =>
        field ??= StackableObjects.ToLookup(static stored => StackLabels.StackOf(StackObjects.AnnotationsOf(stored)));

    /// <summary>Whether the user has a permission for an object; without an object, for the whole cluster.</summary>
    public bool Has(Permission permission, Annotations? target = null) => Person.Grants.Any(g => permission.IsIn(g) && Covers(g, target));

    public bool Sees(IStoreObject? stored) => Has(Permission.View, ObjectAnnotations.Of(stored, View));

    /// <summary>Whether a task of a removed service was created with the user's label. Its team waits for it to stop.</summary>
    public bool SeesLeftover(SwarmTask task) => View.Get<Service>(task.ServiceId) is null && Has(Permission.View, task.ServiceAnnotations);

    /// <summary>Whether the user has the operator role for a whole stack.</summary>
    public bool Operates(StackAccess stack) => Has(Permission.Operate) || (OperatedLabels.Any() && stack.Covers([.. OperatedLabels]));

    /// <summary>The same caller, whose errors are about one field.</summary>
    public Caller At(string field) => this with { Locate = _ => Locate(field) };

    /// <summary>Requires a permission for the whole cluster.</summary>
    public void RequireEverywhere(Permission permission, string what = "this")
    {
        if (!Has(permission))
        {
            throw Lacks(what, $"{permission.Name} for the whole cluster");
        }
    }

    /// <summary>Requires a permission for an object with these labels.</summary>
    /// <param name="remedy">A sentence that ends the error.</param>
    public void Require(Permission permission, Annotations? target, string what = "this", string? remedy = null)
    {
        if (!Has(permission, target))
        {
            throw Lacks(what, $"{permission.Name} for one of its labels, or for the whole cluster", remedy);
        }
    }

    /// <summary>Requires a permission for a stored object. The error does not reveal whether the object exists.</summary>
    public void Require<T>(Permission permission, string id, string what = "this")
        where T : class, IStoreObject => Require(permission, ObjectAnnotations.Of(View.Get<T>(id), View), what);

    /// <summary>Requires a permission for any label, and returns the labels that it is bound to: none if it holds everywhere.</summary>
    public string[] RequireSomewhere(Permission permission) => Has(permission) ? []
        : Person.Grants.Where(permission.IsIn).Select(static g => g.Label).ToArray() is { Length: > 0 } labels ? labels
        : throw Lacks("this", permission.Name);

    /// <summary>Requires the operator role for a share, as frameworks do.</summary>
    public void RequireShare(string share)
    {
        if (!Person.Grants.Any(g => Permission.Operate.IsIn(g) && ShareGrants.Covers(g.Label, share)))
        {
            string label = $"{RolePaths.Label}={LogText.Printable(share)}";
            throw Lacks($"the label {label}", $"{Permission.Operate.Name} for {label}, or for the whole cluster");
        }
    }

    public Grpc.Core.RpcException Lacks(string what, string needed, string? remedy = null) => Refusal.Denied(
        $"{Locate("")}{what} needs {needed}; {Person.Name} has: {GrantText.Of(Person)}{(remedy is null ? "" : $". {remedy}")}");

    private static bool Covers(Grant grant, Annotations? target) => grant.Label.Length == 0 || new LabelScope([grant.Label]).Allows(target);
}
