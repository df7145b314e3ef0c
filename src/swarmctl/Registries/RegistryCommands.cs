using System.CommandLine;
using Skep.Api;
using Skep.Registries;
using Skep.Specs;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.RegistryLogins.RegistryLoginsClient;

namespace Swarmctl.Registries;

/// <summary><c>swarmctl registry …</c>: the logins with which all nodes pull images.</summary>
internal static class RegistryCommands
{
    private const int MaxPasswordBytes = 64 * 1024;

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(10);

    private static readonly Argument<string[]> Registry = CommandFactory.Words("REGISTRY");
    private static readonly Option<string> Username = CommonFlags.Text(
        "--username", "Username (default: the login in Docker's config file)").Alias("-u");
    private static readonly Option<bool> PasswordStdin = new("--password-stdin")
    {
        Description = "Read the password or access token from standard input (default: prompt)",
    };

    public static Command All() => CommandFactory.Group(
        "registry", "Manage the registry credentials that all nodes pull with",
        CommandFactory.Make("login", "Store a registry's credentials in the cluster", LoginAsync, Registry, Username, PasswordStdin),
        CommandFactory.Make("logout", "Remove a registry's credentials from the cluster", LogoutAsync, Registry),
        CommandFactory.Make("ls", "List the registries for which the cluster has credentials", ListAsync));

    private static async Task LoginAsync(Session s, CancellationToken ct)
    {
        string domain = DomainOf(s);
        RegistryLogin login = s.Flags.GetValue(Username) is { } user
            ? new(domain, user, await PasswordAsync(s, user, ct), "")
            : await DockerLoginAsync(s, domain, ct);
        await CheckAsync(s, domain, login, ct);
        await ClientOf(s).PutAsync(new() { Registry = domain, Username = login.User, Password = login.Password }, cancellationToken: ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(new ClusterLogin { Registry = domain, Username = login.User }) : domain);
    }

    private static async Task LogoutAsync(Session s, CancellationToken ct)
    {
        var request = new RemoveLoginRequest { Registry = DomainOf(s) };
        await ClientOf(s).RemoveAsync(request, cancellationToken: ct);
        s.Output.WriteLine(s.Json ? JsonText.Of(request) : request.Registry);
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        ListLoginsResponse all = await ClientOf(s).ListAsync(new(), cancellationToken: ct);
        if (s.Json)
        {
            s.WriteJson(all.Logins);
            return;
        }
        TabText table = TabText.ForList().Header("Registry", "Username", "Updated");
        foreach (ClusterLogin login in all.Logins)
        {
            table.Line($"{login.Registry}\t{login.Username}\t{HumanTime.Ago(login.UpdatedAt, s.Time.GetUtcNow())}");
        }
        s.Output.Write(table);
    }

    private static string DomainOf(Session s)
    {
        string text = s.One(Registry, $"expected a registry, such as {ImageReference.DefaultDomain}");
        return RegistryAddress.DomainOf(text)
            ?? throw new UserException($"invalid registry {UserText.Quote(UserText.Short(text))}: {RegistryAddress.Expected}");
    }

    // It may have several lines: some registries take a JSON key.
    private static async Task<string> PasswordAsync(Session s, string user, CancellationToken ct)
    {
        if (!s.Flags.GetValue(PasswordStdin))
        {
            return s.Around.AskSecret($"Password for {user}: ")
                ?? throw new UserException($"standard input is not a terminal: pipe the password in, and add {PasswordStdin.Name}");
        }
        using var reader = new StreamReader(s.Around.OpenInput());
        char[] text = new char[MaxPasswordBytes];
        return new string(text, 0, await reader.ReadBlockAsync(text, ct)).TrimEnd('\r', '\n');
    }

    private static async Task<RegistryLogin> DockerLoginAsync(Session s, string domain, CancellationToken ct)
    {
        if (s.Flags.GetValue(PasswordStdin))
        {
            throw new UserException($"{PasswordStdin.Name} needs {Username.Name}");
        }
        var logins = DockerLogins.Read(s.Around);
        return await logins.FindAsync(domain, ct) is { User.Length: > 0, Password.Length: > 0 } login
            ? login
            : throw new UserException($"{logins.Path} has no username and password for {domain}: pass {Username.Name}");
    }

    // The nodes may reach a registry that this machine cannot, so only a rejection is an error.
    private static async Task CheckAsync(Session s, string domain, RegistryLogin login, CancellationToken ct)
    {
        using var timer = new CancellationTokenSource(CheckTimeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            if (!await RegistryClient.AcceptsAsync(domain, login, either.Token))
            {
                throw new UserException($"{domain} rejects the username or password; nothing was stored");
            }
        }
        catch (Exception e) when (e is RegistryException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            string reason = e is RegistryException ? e.Message : $"{domain} did not respond within {CheckTimeout.TotalSeconds} s";
            s.Around.Warn($"the credentials are not verified: {OneLine.Of(reason)}");
        }
    }

    private static Client ClientOf(Session s) => new(s.Connection.Invoker);
}
