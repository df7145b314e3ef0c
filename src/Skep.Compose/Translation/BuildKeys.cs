using Skep.Api;
using Skep.Compose.Files;
using Skep.Specs;

namespace Skep.Compose.Translation;

/// <summary>Converts the key <c>build</c> of a service to the arguments of <c>docker build</c>.</summary>
internal sealed class BuildKeys
{
    private const string ServicePrefix = "service:";

    private static readonly (string Key, string Flag)[] Values =
    [
        ("target", "target"), ("network", "network"), ("isolation", "isolation"), ("provenance", "provenance"), ("sbom", "sbom"),
        ("tags", "tag"), ("cache_from", "cache-from"), ("cache_to", "cache-to"), ("no_cache_filter", "no-cache-filter"),
        ("entitlements", "allow"), ("ssh", "ssh"),
    ];

    private static readonly (string Key, string Argument)[] Switches =
        [("no_cache", "--no-cache"), ("pull", "--pull"), ("privileged", "--allow=security.insecure")];

    private readonly ServiceDraft _service;
    private readonly StackDraft _stack;
    private readonly Setting _keys;
    private readonly List<string> _arguments = [];
    private readonly Dictionary<string, string> _variables = [];

    private BuildKeys(ServiceDraft service) => (_service, _stack, _keys) = (service, service.Stack, service["build"]);

    /// <summary>The builds of a stack: each image once, and after those of the services that it depends on.</summary>
    public static IEnumerable<ImageBuild> Of(StackDraft stack)
    {
        List<ImageBuild> builds = [];
        HashSet<string> visited = [];
        Stack<(string Key, bool IsReady)> pending = new(stack.Services.Keys.Reverse().Select(static key => (key, false)));
        while (pending.TryPop(out (string Key, bool IsReady) next))
        {
            ServiceDraft service = stack.Services[next.Key];
            if (!next.IsReady && visited.Add(next.Key))
            {
                pending.Push((next.Key, true));
                IEnumerable<string> needed = service["depends_on"].Entries.Select(static entry => entry.Key)
                    .Concat(service["build"]["additional_contexts"].Entries.Select(static entry => ServiceOf(entry) ?? ""));
                foreach (string key in needed.Where(stack.Services.ContainsKey))
                {
                    pending.Push((key, false));
                }
            }
            else if (next.IsReady && service["build"].Exists && new BuildKeys(service).Read() is { } build)
            {
                if (builds.Find(other => other.Name == build.Name) is not { } first)
                {
                    builds.Add(build);
                }
                else if (!first.HasInputOf(build))
                {
                    service["build"].Error($"the build at {first.At} has the same image, {build.Image}, but other keys; rename one image");
                }
            }
        }
        return builds;
    }

    private static string? ServiceOf(Setting context) =>
        context.Text is { } text && text.StartsWith(ServicePrefix, StringComparison.Ordinal) ? text[ServicePrefix.Length..] : null;

    // The reader has made local paths absolute.
    private static bool IsLocal(string context) => Path.IsPathRooted(context);

    // The flag --secret takes a CSV line.
    private static string Field(string text) =>
        text.AsSpan().ContainsAny(",\"\n") ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;

    private ImageBuild? Read()
    {
        string context = _keys["context"].Text ?? "";
        AddDockerfile(context);
        AddPlatform();
        _arguments.AddRange(Values.SelectMany(v => _keys[v.Key].Texts.Where(static t => t.Length > 0), static (v, t) => $"--{v.Flag}={t}"));
        _arguments.AddRange(Switches.Where(s => _keys[s.Key].Flag == true).Select(static s => s.Argument));
        _arguments.AddRange(_keys["args"].Entries.Select(static entry => $"--build-arg={entry.Key}={entry.Text}"));
        _arguments.AddRange(_keys["labels"].Entries.Select(static entry => $"--label={entry.Key}={entry.Text}"));

        // Older engines accept only a colon after the host.
        _arguments.AddRange(_keys["extra_hosts"].Texts.Select(static host => $"--add-host={string.Join(':', host.Split('=', 2))}"));
        _arguments.AddRange(_keys["ulimits"].Entries.Select(static limit => limit.Text is { } both
            ? $"--ulimit={limit.Key}={both}"
            : $"--ulimit={limit.Key}={limit["soft"].Text ?? "0"}:{limit["hard"].Text ?? "0"}"));
        if (_keys["shm_size"].Size is > 0 and long size)
        {
            _arguments.Add($"--shm-size={size}");
        }
        AddContexts();
        AddSecrets();
        _arguments.AddRange(["--", context]);
        if (_arguments.Concat(_variables.Values).Any(static text => text.Contains('\0', StringComparison.Ordinal)))
        {
            _keys.Error("a value contains a null character, which a command cannot receive");
        }

        string image = _service.Container.Image;
        if (ClusterImage.Named(image) is not { Digest: null } name)
        {
            _keys.Error($"cannot build an image named {UserText.Short(image)}; set the key image to NAME[:TAG], without a digest");
            return null;
        }
        return new(image, name, _keys.At, _arguments, _keys["dockerfile_inline"].Text, _variables);
    }

    private void AddDockerfile(string context)
    {
        Setting file = _keys["dockerfile"];
        bool hasContext = IsLocal(context) && Require(context, FileKind.Directory, _keys["context"]);
        if (_keys["dockerfile_inline"].Exists)
        {
            if (file.Exists)
            {
                file.Error("cannot be combined with dockerfile_inline; remove one of them");
            }
            _arguments.Add("--file=-");
        }
        else if (file.Text is { Length: > 0 } name)
        {
            string path = IsLocal(context) ? Path.Combine(context, name) : name;

            // Docker also finds the default name in lower case.
            if (hasContext && name == "Dockerfile" && KindOf(Path.Combine(context, "dockerfile"), file) == FileKind.File)
            {
                return;
            }
            if (!hasContext || Require(path, FileKind.File, file))
            {
                _arguments.Add($"--file={path}");
            }
        }
    }

    private void AddPlatform()
    {
        Setting platforms = _keys["platforms"];
        string[] listed = [.. platforms.Texts];
        string? platform = _service["platform"].Text is { Length: > 0 } own ? own : listed is [var only] ? only : null;
        if (platform is not null && listed.Length > 0 && !listed.Contains(platform))
        {
            platforms.Error($"does not include the service's platform, {UserText.Short(platform)}; add it");
        }
        else if (listed.Length > 1)
        {
            platform ??= listed[0];
            platforms.Warning(
                $"an image of the cluster has one platform, so only {UserText.Short(platform)} is built; choose it with the key platform");
        }
        if (platform is not null)
        {
            _arguments.Add($"--platform={platform}");
        }
    }

    private void AddContexts()
    {
        foreach (Setting context in _keys["additional_contexts"].Entries)
        {
            string value = context.Text ?? "";
            if (ServiceOf(context) is { } key)
            {
                if (_stack.Services.GetValueOrDefault(key) is not { } other || !other["build"].Exists || other == _service)
                {
                    context.Error($"{UserText.Short(key)} is not another active service with the key build");
                    continue;
                }
                value = $"docker-image://{other.Container.Image}";
            }
            else if (IsLocal(value))
            {
                Require(value, FileKind.Directory, context);
            }
            _arguments.Add($"--build-context={context.Key}={value}");
        }
    }

    private void AddSecrets()
    {
        foreach (Setting reference in _keys["secrets"].Items)
        {
            string source = reference["source"].Text ?? "";
            string id = Field($"id={(reference["target"].Text is { Length: > 0 } target ? target : source)}");
            foreach (Setting owner in ((Setting[])[reference["uid"], reference["gid"], reference["mode"]]).Where(static key => key.IsSet))
            {
                owner.Warning("ignored: set it in the Dockerfile, with RUN --mount=type=secret");
            }
            Setting secret = _stack.Root["secrets"][source];
            if (secret["file"].Text is { Length: > 0 } path)
            {
                Require(path, FileKind.File, secret["file"]);
                _arguments.Add($"--secret={id},{Field($"src={path}")}");
            }
            else if (secret["environment"].Text is not { Length: > 0 } variable)
            {
                reference.Error($"a build cannot read the secret {UserText.Short(source)}; declare it with file or environment");
            }
            else if (_stack.Project.Variables.TryGetValue(variable, out string? value))
            {
                // Not under its own name: a variable from .env must not configure the docker command.
                string name = $"SKEP_BUILD_SECRET_{_variables.Count}";
                _variables[name] = value;
                _arguments.Add($"--secret={id},env={name}");
            }
            else
            {
                secret["environment"].Error($"the variable {UserText.Short(variable)} is not set; set it in the environment or in .env");
            }
        }
    }

    private bool Require(string path, FileKind kind, Setting origin)
    {
        FileKind? found = KindOf(path, origin);
        if (found is not null && found != kind)
        {
            origin.Error(found == FileKind.Missing
                ? $"{_stack.Show(path)} does not exist"
                : $"{_stack.Show(path)} is not a {(kind == FileKind.File ? "regular file" : "directory")}");
        }
        return found == kind;
    }

    // Null after an error.
    private FileKind? KindOf(string path, Setting origin)
    {
        try
        {
            return _stack.Files.Stat(path).Kind;
        }
        catch (IOException e)
        {
            origin.Error($"cannot read {_stack.Show(path)}: {e.Message}");
            return null;
        }
    }
}
