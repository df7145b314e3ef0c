using System.CommandLine;
using System.Reflection;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.CommandLine;
using Skep.Node;
using Skep.Node.Metrics;
using Swarmd.Install;
using static Swarmd.DaemonFlags;

namespace Swarmd;

/// <summary>The daemon's command line: flags in, a node run until it is told to stop.</summary>
internal static class DaemonCommand
{
    /// <summary>What swarmd returns when it could not start or had to stop.</summary>
    private const int FailureExitCode = 1;

    private static string Version =>
        typeof(DaemonCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]
        ?? "";

    public static async Task<int> RunAsync(string[] args)
    {
        RootCommand root = Make();
        ParseResult parsed;
        try
        {
            parsed = ConfigFile.Parse(root, args);
        }
        catch (NodeStartException e)
        {
            return Fail(e.Message);
        }
        if (parsed.Errors.Count > 0)
        {
            return Fail(parsed.Errors[0].Message + "\nRun 'swarmd --help' for usage.");
        }
        return await parsed.InvokeAsync(new InvocationConfiguration
        {
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = TimeSpan.FromSeconds(15),
        });
    }

    /// <summary>The command with its flags and subcommands.</summary>
    internal static RootCommand Make()
    {
        var root = new RootCommand("Run a swarm control process");
        root.Options.Remove(root.Options.OfType<VersionOption>().Single());
        foreach (Option option in All)
        {
            root.Options.Add(option);
        }
        root.SetAction(RunAsync);
        root.Subcommands.Add(DataPlaneCommand.Make(RunAsync));
        root.Subcommands.Add(InstallCommand.Make(ReportAsync));
        root.Subcommands.Add(UninstallCommand.Make(ReportAsync));
        root.Subcommands.Add(PreflightCommand.Make(
            static parsed => Unsupported(parsed) is { } unsupported ? throw new NodeStartException(unsupported) : Options(parsed)));
        root.Subcommands.Add(CompletionCommand.Make("swarmd"));
        root.Subcommands.Add(ManualCommand.Make(new Manual("swarmd", 8, Version), Make));
        return root;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken ct)
    {
        if (parsed.GetValue(ShowVersion))
        {
            Console.WriteLine($"swarmd skep {Version}");
            return 0;
        }
        if (Unsupported(parsed) is { } unsupported)
        {
            return Fail(unsupported);
        }
        bool again = false;
        int exitCode = await RunAsync(
            parsed, async (logs, stop) => again = await new NodeHost(Options(parsed), logs, TimeProvider.System).RunAsync(stop), ct);
        return again
            ? Fail(OwnProcess.GoOnAs(Path.Combine(AppContext.BaseDirectory, "swarmd"), Environment.GetCommandLineArgs()[1..]))
            : exitCode;
    }

    // For commands that do something and end.
    private static async Task<int> ReportAsync(Func<CancellationToken, Task> run, CancellationToken ct)
    {
        try
        {
            await run(ct);
            return 0;
        }
        catch (Exception e) when (e is NodeStartException or IOException or UnauthorizedAccessException)
        {
            return Fail(e.Message);
        }
    }

    private static async Task<int> RunAsync(ParseResult parsed, Func<ILoggerFactory, CancellationToken, Task> run, CancellationToken ct)
    {
        if (Level(parsed.GetValue(LogLevelName)!) is not { } level)
        {
            return Fail(
                $"invalid argument \"{parsed.GetValue(LogLevelName)}\" for --log-level: expected debug, info, warn, error, fatal or panic");
        }
        using ILoggerFactory logs = LoggerFactory.Create(logging => logging
            .SetMinimumLevel(level)
            .AddFilter("Microsoft", level > LogLevel.Warning ? level : LogLevel.Warning)
            // A listener that cannot be had is told in one line, by the error the command ends with.
            .AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None)
            // It tells of every call that is handed on; what goes wrong there the caller is told.
            .AddFilter("Yarp", LogLevel.None)
            .AddFilter("Grpc", level > LogLevel.Error ? level : LogLevel.Error)
            .AddSimpleConsole(console =>
            {
                console.SingleLine = true;
                console.UseUtcTimestamp = true;
                console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
                console.ColorBehavior = Environment.GetEnvironmentVariable("NO_COLOR") is { Length: > 0 } || Console.IsErrorRedirected
                    ? Microsoft.Extensions.Logging.Console.LoggerColorBehavior.Disabled
                    : Microsoft.Extensions.Logging.Console.LoggerColorBehavior.Default;
            })
            .AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace));
        try
        {
            await run(logs, ct);
            return 0;
        }
        catch (NodeStartException e)
        {
            return Fail(e.Message);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return 0;
        }
    }

    internal static NodeOptions Options(ParseResult parsed) => new()
    {
        StateDirectory = Path.GetFullPath(parsed.GetValue(StateDir)!),
        Hostname = parsed.GetValue(Hostname) is { Length: > 0 } name ? name : Environment.MachineName,
        ControlSocket = Path.GetFullPath(parsed.GetValue(ListenControlApi)!),
        ControlGroup = parsed.GetValue(ControlApiGroup),
        RemoteApi = parsed.GetValue(ListenRemoteApi)!,
        AdvertisedRemoteApi = parsed.GetValue(AdvertiseRemoteApi),
        JoinAddress = parsed.GetValue(JoinAddr),
        JoinToken = parsed.GetValue(JoinToken),
        EngineAddress = parsed.GetValue(EngineAddr)!,
        GenericResources = parsed.GetValue(GenericNodeResources) ?? "",
        UnlockKey = parsed.GetValue(UnlockKey),
        Autolock = parsed.GetValue(Autolock),
        DefaultAddressPools = parsed.GetValue(DefaultAddrPool) ?? [],
        DefaultAddressPoolMaskLength = (uint?)parsed.GetValue(DefaultAddrPoolMaskLength),
        ForceNewCluster = parsed.GetValue(ForceNewCluster),
        RestoreFrom = FullPath(parsed.GetValue(Restore)),
        RestorePassphraseFile = parsed.GetValue(RestorePassphraseFile),
        RestoreAsNew = parsed.GetValue(RestoreAsNew),
        AllowRootTasks = parsed.GetValue(AllowRootTasks),
        MetricsAddress = parsed.GetValue(ListenMetrics),
        OtlpEndpoint = parsed.GetValue(OtlpEndpoint) is { } url ? OtlpExport.ParseEndpoint(url) : null,
        DataPlaneSocket = parsed.GetValue(DataPlaneSocket),
        IgnoredChecks = parsed.GetValue(IgnoreCheck) ?? [],
        ServiceFlags = parsed,
    };

    private static string? FullPath(string? path) => path is null ? null : Path.GetFullPath(path);

    private static string? Unsupported(ParseResult parsed) =>
        parsed.GetResult(ExternalCa) is not null
            ? "--external-ca: this version signs certificates only with the cluster's own root CA; leave the flag out"
        : parsed.GetResult(ListenDebug) is not null
        ? "--listen-debug: swarmd has no Go runtime to debug; use dotnet-trace and dotnet-counters on the process"
        : null;

    private static LogLevel? Level(string name) => name.ToLowerInvariant() switch
    {
        "debug" => LogLevel.Debug,
        "info" => LogLevel.Information,
        "warn" or "warning" => LogLevel.Warning,
        "error" => LogLevel.Error,
        "fatal" or "panic" => LogLevel.Critical,
        _ => null,
    };

    private static int Fail(string message)
    {
        Console.Error.WriteLine("Error: " + message);
        return FailureExitCode;
    }
}
