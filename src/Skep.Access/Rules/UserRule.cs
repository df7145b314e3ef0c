using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Skep.Api;

namespace Skep.Access.Rules;

/// <summary>Which users may call a method. Rules are pure.</summary>
/// <param name="Needs">A description of the rule, for the list of methods.</param>
/// <param name="Check">Throws if the caller may not make a request. It may narrow the request to what the caller may see.</param>
internal sealed record UserRule(string Needs, Action<Caller, IMessage> Check)
{
    /// <summary>The rule of methods that are for nodes or for the control socket.</summary>
    public static readonly UserRule Closed = new(
        "the control socket", static (_, _) => throw Refusal.Denied("this method is not available to users: use the control socket"));

    /// <summary>The rule of the one method that needs no session.</summary>
    public static readonly UserRule LogIn = new("nothing", static (_, _) => { });

    /// <summary>Removes from a response what the caller may not see.</summary>
    public Action<Caller, IMessage>? Filter { get; init; }

    public UserRule Then(Action<Caller, IMessage> filter) => this with { Filter = filter };

    /// <summary>Filters the rows of the response for callers whose roles are bound to labels.</summary>
    public UserRule Keeping<TResponse, TRow>(Func<TResponse, RepeatedField<TRow>> list, Func<Caller, TRow, bool> keeps) =>
        Then((caller, response) =>
        {
            if (!caller.Has(Permission.View))
            {
                RepeatedField<TRow> rows = list((TResponse)response);
                TRow[] kept = [.. rows.Where(row => keeps(caller, row))];
                rows.Clear();
                rows.Add(kept);
            }
        });

    public static UserRule Checked<TRequest>(string needs, Action<Caller, TRequest> check) =>
        new(needs, (caller, request) => check(caller, (TRequest)request));

    /// <summary>Needs a permission for the whole cluster.</summary>
    public static UserRule Everywhere(Permission permission) =>
        new($"{permission.Name} for the whole cluster", (c, _) => c.RequireEverywhere(permission));

    /// <summary>Needs a permission for any label.</summary>
    public static UserRule Somewhere(Permission permission) => new(permission.Name, (caller, _) => caller.RequireSomewhere(permission));

    /// <summary>Needs a permission for the stored object that the request names.</summary>
    public static UserRule On<T, TRequest>(Permission permission, Func<TRequest, string> id)
        where T : class, IStoreObject =>
        Checked<TRequest>(permission.Name, (caller, request) => caller.Require<T>(permission, id(request)));

    /// <summary>Needs a permission for a stored object as it is, and with the labels that the request gives it.</summary>
    public static UserRule Relabels<T, TRequest>(Permission permission, Func<TRequest, (string Id, Annotations? Wanted)> change)
        where T : class, IStoreObject => Checked<TRequest>(permission.Name, (caller, request) =>
        {
            (string id, Annotations? wanted) = change(request);
            caller.Require<T>(permission, id);
            caller.Require(permission, wanted);
            StackNameChecks.CheckLabel(caller, permission, wanted, ObjectAnnotations.Of(caller.View.Get<T>(id), caller.View));
        });

    /// <summary>Restricts the request to the caller's labels.</summary>
    public static UserRule Narrowed<TRequest>(Func<TRequest, RepeatedField<string>> anyLabel) =>
        Checked<TRequest>(Permission.View.Name, (caller, request) =>
        {
            if (caller.RequireSomewhere(Permission.View) is { Length: > 0 } labels)
            {
                anyLabel(request).Clear();
                anyLabel(request).Add(labels);
            }
        });

    /// <summary>Leaves the objects in a list that the caller may see.</summary>
    public static UserRule Filtered<T, TResponse>(Func<TResponse, RepeatedField<T>> list)
        where T : IStoreObject => Somewhere(Permission.View).Keeping(list, static (caller, stored) => caller.Sees(stored));
}
