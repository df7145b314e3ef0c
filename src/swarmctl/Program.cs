using System.Text;
using Swarmctl;
using Swarmctl.Connection;
using Swarmctl.Output;

// Buffered output without the console's locks and encodings, which take longer than the command itself.
var output = new StreamWriter(new DescriptorStream(1), new UTF8Encoding(false), 4 * 1024);
var errors = new StreamWriter(new DescriptorStream(2), new UTF8Encoding(false)) { AutoFlush = true };
try
{
    int exitCode = await CommandTree.RunAsync(args, new CommandEnvironment { Output = output, Error = errors });
    await output.FlushAsync();
    return exitCode;
}
catch (IOException e) when (Posix.IsBrokenPipe(e))
{
    // The reader has gone, as in `| head`. Shells use this exit code for it.
    return 141;
}
catch (IOException e)
{
    try
    {
        errors.WriteLine($"Error: the output cannot be written: {e.Message}");
    }
    catch (IOException)
    {
        // Standard error goes to the same place, as with `2>&1`.
    }
    return CommandFactory.FailureExitCode;
}
