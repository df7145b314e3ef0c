using Skep.Access.Admission;

namespace Skep.WebConsole;

/// <summary>The manager that serves a console.</summary>
/// <param name="Name">Its host name.</param>
/// <param name="Gateway">Makes users' calls.</param>
/// <param name="OtherConsoles">Returns the URLs of the other managers' consoles.</param>
public sealed record ConsoleManager(string Name, UserGateway Gateway, Func<IReadOnlyList<string>> OtherConsoles);
