using Skep.Networking.Tests.Routing;
using Xunit.Runner.InProc.SystemConsole;

return args is [NodeProcess.Argument, var nodeId, var address, var directory]
    ? await NodeProcess.RunAsync(nodeId, address, directory)
    : await ConsoleRunner.Run(args);
