using Skep.Access.Admission;

namespace Skep.WebConsole;

/// <summary>The manager that serves a console.</summary>
/// <param name="Name">Its host name.</param>
/// <param name="Gateway">Makes users' calls.</param>
/// <param name="OtherConsoles">Returns the URLs of the other managers' consoles.</param>
public sealed record ConsoleManager(string Name, UserGateway Gateway, Func<IReadOnlyList<string>> OtherConsoles)
{
    /// <summary>Whether it knows a leader.</summary>
    public Func<bool> HasLeader { get; init; } = static () => true;

    /// <summary>The name that the pages show; empty for none.</summary>
    public string ClusterName { get; init; } = "";
}
