using Skep.Raft.Tests.Host;
using Xunit.Runner.InProc.SystemConsole;

return args is [AppendingChild.Argument, var directory]
    ? await AppendingChild.RunAsync(directory)
    : await ConsoleRunner.Run(args);
