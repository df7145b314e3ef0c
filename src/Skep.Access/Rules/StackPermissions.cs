using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Access.Rules;

/// <summary>What a caller may put into a service because of the service's stack: its volumes, and what it was granted.</summary>
internal sealed class StackPermissions
{
    private const int MaxGrantsShown = 50;

    private readonly Caller _caller;
    private readonly ServiceSpec _spec;
    private readonly StackAccess? _stack;

    public StackPermissions(Caller caller, ServiceSpec spec)
    {
        (_caller, _spec) = (caller, spec);
        if (StackLabels.StackOf(spec.Annotations) is { } name)
        {
            _stack = caller.Deployment?.Access is { } planned && planned.Name == name ? planned : SharedKinds.AccessOf(caller.View, name);
        }
        IsOperator = _stack is not null && caller.Operates(_stack);
    }

    /// <summary>Whether the caller operates the whole stack. Anyone can put a stack's label on a service.</summary>
    public bool IsOperator { get; }

    public bool Owns(Mount mount) => IsOperator && _stack!.Allows(_spec, mount);

    public bool IsGranted(string? grant) => IsOperator && grant is not null && _stack!.Grants.Contains(grant);

    /// <summary>Requires the option's permission for the whole cluster, or its grant.</summary>
    public void Require(RestrictedOption option)
    {
        if (!_caller.Has(option.Permission) && !IsGranted(option.Grant))
        {
            throw Refuse(option.What, $"{option.Permission.Name} for the whole cluster", option.Field, option.Grant);
        }
    }

    /// <summary>The error for a missing grant. It tells how to get that, and all others that the deployment lacks.</summary>
    public RpcException Refuse(string what, string needed, string field, string? grant)
    {
        bool isGrantable = _stack is not null && grant is not null && StackGrants.WhyInvalid(grant) is null;
        return _caller.At(field).Lacks(what, needed, isGrantable ? RemedyFor(grant!) : null);
    }

    private string RemedyFor(string grant)
    {
        StackAccess stored = SharedKinds.AccessOf(_caller.View, _stack!.Name);
        IEnumerable<string> others =
            (_caller.Deployment?.Services ?? []).SelectMany(spec => ServiceChecks.FindMissingGrants(_caller, spec));
        List<string> grants = [.. others.Prepend(grant).Concat(_caller.Deployment?.TopicGrants ?? []).Distinct().Take(MaxGrantsShown)];
        if (_caller.Operates(stored))
        {
            return $"An administrator can allow it with: {StackGrants.CommandFor(stored.Name, owner: null, grants)}";
        }
        string? team = _stack.Owner.Length > 0 ? _stack.Owner : StackOwners.TeamOf(_caller.OperatedLabels, [_spec.Annotations]);
        if (stored.Owner.Length == 0 && team is not null && StackOwners.WhyNot(stored, team, _caller.ObjectsByStack[stored.Name]) is null)
        {
            return $"An administrator can allow it with: {StackGrants.CommandFor(stored.Name, team, grants)}";
        }
        return $"A stack's volumes and grants are for its owner, and for operators of {StackOwners.LabelOf(UserText.Short(stored.Name))}";
    }
}

/// <summary>The deployment that a call would make.</summary>
/// <param name="Access">The stack's record after it.</param>
/// <param name="Services">The specs that it creates or changes.</param>
/// <param name="TopicGrants">The grants that its topics need, and the stack lacks.</param>
internal sealed record CheckedDeployment(StackAccess Access, IReadOnlyList<ServiceSpec> Services, IReadOnlyList<string> TopicGrants);
