using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using static Swarmctl.Routes.RouteCalls;

namespace Swarmctl.Routes;

/// <summary><c>swarmctl route middleware …</c></summary>
internal static class MiddlewareCommands
{
    private const string Usage = "NAME OPTION=VALUE...";

    private static readonly Argument<string[]> Definition = CommandFactory.Words(Usage);
    private static readonly Argument<string[]> Names = CommandFactory.Words("NAME");

    public static Command All() => CommandFactory.Group(
        "middleware", "Middlewares that all routes can use, as those of Traefik's file provider",
        CommandFactory.Make("ls", "List the middlewares and their options", ListAsync),
        CommandFactory.Make("rm", "Remove a middleware that no route uses", RemoveAsync, Names),
        CommandFactory.Make("set", "Define or replace a middleware, with options as in Traefik's labels", SetAsync, Definition));

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        RoutingSettings settings = await ResponseAsync(RouteCalls.Routes(s).GetSettingsAsync(new(), cancellationToken: ct));
        if (s.Json)
        {
            s.WriteJson(settings.Middlewares);
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Option", "Value");
        foreach (NamedMiddleware middleware in settings.Middlewares.OrderBy(static m => m.Name, StringComparer.Ordinal))
        {
            foreach ((string option, string value) in middleware.Options.OrderBy(static o => o.Key, StringComparer.Ordinal))
            {
                table.Line($"{OneLine.Of(middleware.Name)}\t{OneLine.Of(option)}\t{OneLine.Of(value)}");
            }
        }
        s.Output.Write(table);
    }

    private static Task RemoveAsync(Session s, CancellationToken ct) => s.EachAsync(s.Some(Names, "middleware name missing"), async name =>
    {
        bool wasFound = false;
        await ChangeSettingsAsync(s, settings => wasFound |= Remove(settings, name), ct);
        s.Output.WriteLine(wasFound ? name : throw new UserException($"middleware {OneLine.Of(name)} not found"));
    });

    private static async Task SetAsync(Session s, CancellationToken ct)
    {
        string[] words = CommandFactory.Given(s.Flags, Definition, 2, int.MaxValue, Usage);
        var middleware = new NamedMiddleware { Name = words[0] };
        foreach ((int index, string word) in words.Index().Skip(1))
        {
            string[] pair = word.Split('=', 2);
            middleware.Options[pair[0]] = pair is [_, var value]
                ? value
                : throw new UserException(
                    $"invalid argument {index + 1}: expected OPTION=VALUE, such as ipallowlist.sourcerange=192.0.2.0/24");
        }
        await ChangeSettingsAsync(s, Replace, ct);
        s.Output.WriteLine(middleware.Name);

        void Replace(RoutingSettings settings)
        {
            Remove(settings, middleware.Name);
            settings.Middlewares.Add(middleware);
        }
    }

    private static bool Remove(RoutingSettings settings, string name) =>
        settings.Middlewares.FirstOrDefault(m => m.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } found
        && settings.Middlewares.Remove(found);
}
