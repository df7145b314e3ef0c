using System.CommandLine;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Compose.Reading;
using Skep.Compose.Translation;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary>The flags that select compose files. Reads the files, and prints their problems.</summary>
internal static class ComposeFlags
{
    public static readonly Argument<string[]> Name = CommandFactory.Words("STACK");

    private const string StandardInput = "<stdin>";

    // More than the reader accepts, so that its error names the limit.
    private const int MaxInputBytes = 64 * 1024 * 1024;

    private static readonly Option<string[]> Files = CommonFlags.List(
        "--compose-file", "Path to a compose file, or \"-\" for stdin; later files override earlier ones (default compose.yaml)")
        .Alias("-c");
    private static readonly Option<string[]> EnvFiles = CommonFlags.List("--env-file", "Read variables from this file instead of .env");
    private static readonly Option<string[]> Profiles = CommonFlags.List("--profile", "Include the services of this profile");

    /// <summary>The flags of a command that needs the files only for the stack's name.</summary>
    public static readonly Option[] ForName = [Files, EnvFiles];

    public static readonly Option[] All = [Files, EnvFiles, Profiles];

    /// <summary>The name that the user gave, or else that of the compose files.</summary>
    public static string NameOf(Session s) => NameOf(s, GivenName(s));

    public static string NameOf(Session s, string? given)
    {
        if (given is not null)
        {
            return NotEmpty(given);
        }
        var problems = new Problems();
        if (Read(s, null, problems).Project is { } project)
        {
            return project.Name;
        }
        Print(s, problems.All.Where(static p => p.IsError));
        throw new UserException("cannot take the stack's name from a compose file; give it as an argument (swarmctl stack ls lists them)");
    }

    /// <summary>The merged model. Null if it has errors; the command has then failed.</summary>
    public static ComposeProject? ReadProject(Session s)
    {
        var problems = new Problems();
        ComposeProject? project = Read(s, GivenName(s), problems).Project;
        Print(s, problems.All);
        return project;
    }

    /// <summary>The specs of the stack, and their source. Null if the files have errors; the command has then failed.</summary>
    /// <param name="builds">Receives the images to build; null to ignore the key <c>build</c>.</param>
    public static async Task<(StackSpec Stack, StackSource? Source)?> ReadStackAsync(
        Session s, List<ImageBuild>? builds, CancellationToken ct)
    {
        var problems = new Problems();
        (ComposeProject? project, DiskFiles files) = Read(s, GivenName(s), problems);
        StackSpec? stack = project is null ? null
            : StackTranslator.Translate(project, files, problems, builds, await StackDirectories.FindAsync(s, project, ct));
        Print(s, problems.All);
        return stack is null ? null : (stack, SourceOf(s, project!, files, stack));
    }

    /// <summary>Prints a problem as <c>FILE:LINE: message</c>. An error makes the command fail.</summary>
    public static void Print(Session s, bool isError, string? location, string message)
    {
        string text = OneLine.Of(string.IsNullOrEmpty(location) ? message : $"{location}: {message}");
        if (isError)
        {
            s.Fail(text);
            return;
        }
        s.Around.Warn(text);
    }

    private static void Print(Session s, IEnumerable<ComposeProblem> problems)
    {
        // Errors come last, where the user sees them.
        foreach (ComposeProblem problem in problems.OrderBy(static p => p.IsError))
        {
            Print(s, problem.IsError, new Location(problem.File, (int)problem.Line).ToString(), problem.Message);
        }
    }

    // Null, with a warning, if it cannot be sent.
    private static StackSource? SourceOf(Session s, ComposeProject project, DiskFiles files, StackSpec stack)
    {
        const string NotKept = "the stack's files are not kept for export and editing";
        try
        {
            StackSource source = ProjectSource.Of(project, files);
            RenameStandardInput(source);
            if (source.CalculateSize() + stack.CalculateSize() <= StackLimits.MaxBytes)
            {
                return source;
            }
            s.Around.Warn($"{NotKept}: with the stack, they exceed {ByteSizes.Format(StackLimits.MaxBytes)}");
        }
        catch (IOException e)
        {
            s.Around.Warn($"{NotKept}: {e.Message}");
        }
        return null;
    }

    private static void RenameStandardInput(StackSource source)
    {
        if (source.Files.FirstOrDefault(static file => Path.GetFileName(file.Path) == StandardInput) is not { } input)
        {
            return;
        }
        string name = input.Path[..^StandardInput.Length] + "compose.yaml";
        if (source.ComposeFiles.IndexOf(input.Path) is >= 0 and int index && source.Files.All(file => file.Path != name))
        {
            source.ComposeFiles[index] = input.Path = name;
        }
    }

    private static string? GivenName(Session s) => s.Words(Name, 0, 1, "[STACK]") is [var name] ? NotEmpty(name) : null;

    // An unset variable in a script must not select the stack of the working directory.
    private static string NotEmpty(string name) => name.Length > 0 ? name : throw new UserException("the stack's name is empty");

    private static (ComposeProject? Project, DiskFiles Files) Read(Session s, string? name, Problems problems)
    {
        string directory = WorkingDirectory(s);
        List<string> paths = s.Values(Files);
        if (paths.Contains("") || (s.Has(Files) && paths.Count == 0))
        {
            throw new UserException($"{Files.Name} is empty: expected a path, or - for stdin");
        }
        var files = new DiskFiles(paths.Contains("-") ? (Path.Combine(directory, StandardInput), ReadInput(s)) : null);
        var input = new ComposeInput(files, directory)
        {
            Paths = [.. paths.Select(static path => path == "-" ? StandardInput : path)],
            Name = name,
            Environment = s.Around.Variables(),
            EnvFiles = s.Flags.GetValue(EnvFiles) ?? [],
            Profiles = s.Has(Profiles) ? s.Values(Profiles) : [],
        };
        return (ComposeReader.Read(input, problems), files);
    }

    private static string WorkingDirectory(Session s)
    {
        try
        {
            return s.Around.WorkingDirectory();
        }
        catch (IOException)
        {
            throw new UserException("the working directory does not exist; change to another one");
        }
    }

    private static byte[] ReadInput(Session s)
    {
        using var bytes = new MemoryStream();
        byte[] buffer = new byte[64 * 1024];
        try
        {
            using Stream input = s.Around.OpenInput();
            for (int n; bytes.Length <= MaxInputBytes && (n = input.Read(buffer)) > 0;)
            {
                bytes.Write(buffer, 0, n);
            }
        }
        catch (IOException e)
        {
            throw new UserException($"stdin cannot be read: {e.Message}");
        }
        return bytes.ToArray();
    }
}
