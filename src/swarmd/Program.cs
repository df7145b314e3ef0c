using Skep.Linux;
using Skep.Node.Traffic.Serving;
using Skep.Node.Upgrades;
using Swarmd;

// Process tasks can read the command line, and either secret would give them more than a task may have.
OwnArguments.HideValues(args, "--join-token", "--unlock-key");
return args switch
{
    [UpgradeWatch.Command, .. var watched] => await UpgradeWatch.RunAsync(watched),
    [TrafficProgram.Command, var stateDirectory] => await TrafficProgram.RunAsync(stateDirectory, DaemonCommand.CreateLogs),
    _ => await DaemonCommand.RunAsync(args, Console.Out),
};
