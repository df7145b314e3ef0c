using Skep.Store.Tests.Durability;
using Xunit.Runner.InProc.SystemConsole;

return args is [CommittingChild.Argument, var directory]
    ? await CommittingChild.RunAsync(directory)
    : await ConsoleRunner.Run(args);
