using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Explanations;

/// <summary>Validates the middlewares that administrators define.</summary>
internal static class MiddlewareRules
{
    private const int MaxOptions = 1000;
    private const int MaxBytes = 256 * 1024;

    /// <exception cref="Grpc.Core.RpcException">One is invalid, or one that is in use would be removed.</exception>
    public static void Check(RoutingSettings wanted, RoutingSettings present, IStoreView view)
    {
        if (wanted.Middlewares.Sum(static m => m.Options.Count) > MaxOptions
            || wanted.Middlewares.Sum(static m => m.CalculateSize()) > MaxBytes)
        {
            throw Refusal.Invalid($"the middlewares exceed {MaxOptions} options or {MaxBytes / 1024} KiB in all: remove unused ones");
        }
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (string name in wanted.Middlewares.Select(static middleware => middleware.Name))
        {
            if (!NamedMiddlewares.IsName(name) || names.Contains(name))
            {
                throw Refusal.Invalid(
                    $"invalid middleware name {UserText.Quote(UserText.Short(name))}: expected a unique name of 1 to 64 letters, digits, "
                    + "hyphens or underscores");
            }
            names.Add(name);
            if ((NamedMiddlewares.Find(wanted, name) ?? new([], "expected an option, such as compress=true")).Problem is { } problem)
            {
                throw Refusal.Invalid($"middleware {name}: {problem.Replace("label traefik.http.middlewares.", "option ")}");
            }
        }
        foreach (string removed in present.Middlewares.Select(static middleware => middleware.Name).Where(name => !names.Contains(name)))
        {
            List<string> users =
                [.. view.List<Service>().Where(s => NamedMiddlewares.IsUsedBy(s.Spec, removed))
                    .Select(static s => s.Spec.Annotations.Name)];
            if (users.Count > 0)
            {
                throw Refusal.Precondition($"middleware {removed} is in use by {UserText.List(users)}: remove it from their labels first");
            }
        }
    }
}
