using System.CommandLine;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary><c>swarmctl stack values</c></summary>
internal static class StackValuesCommand
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("STACK [NAME]");

    public static Command Make() => CommandFactory.Make(
        "values", "Print the passwords and other values that were generated for a stack, or only one of them", RunAsync, Words);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Words(Words, 1, 2, "STACK [NAME]");
        StackValues all = await StackCalls.CallNewAsync(s, c => c.GetValuesAsync(new() { Name = words[0] }, cancellationToken: ct));
        if (words is not [_, var name])
        {
            s.WriteList(all.Values, ["Name", "Value"], static value => [value.Name, value.Value]);
            return;
        }
        GeneratedValue found = all.Values.FirstOrDefault(value => value.Name == name) ?? throw new UserException(
            $"stack {words[0]} has no value {UserText.Short(name)}, but {UserText.List(all.Values.Select(static value => value.Name))}");
        s.Output.WriteLine(s.Json ? JsonText.Of(found) : found.Value);
    }
}
