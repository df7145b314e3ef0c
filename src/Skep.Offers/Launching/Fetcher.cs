using Skep.Mesos;

namespace Skep.Offers.Launching;

/// <summary>
/// Fetches a task's <c>uris</c> in the task itself, before its command. So downloads and extraction have the task's user, network and
/// limits, on any kind of node. The URIs are arguments of a fixed script, never a part of it.
/// </summary>
internal static class Fetcher
{
    public const int MaxUris = 64;

    /// <summary>The limit for each file, and for the content of each archive.</summary>
    public const long MaxBytes = 4L << 30;

    // The arguments are the limit, then an action, a source and a file name for each URI, then "--" and the command.
    // The unit of ulimit -f is 512 bytes. An archive is measured before it is extracted.
    private const string Script = """
        fail() { echo "cannot fetch $file: $1" >&2; exit 1; }
        has() { command -v "$1" >/dev/null; }
        need() { has "$1" || fail "the task has no $1"; }
        measure() { need "$1"; [ "$("$@" | head -c $((max + 1)) | wc -c)" -le "$max" ] || fail "its content exceeds $max bytes"; }
        download() (
          ulimit -c 0; ulimit -f $((max / 512)) 2>/dev/null
          case $1 in /*) exec cp "$1" "$file" ;; esac
          if has curl; then exec curl -fsSLg --connect-timeout 60 --speed-time 60 -o "$file" "$1"; fi
          has wget || fail "the task has neither curl nor wget"
          exec timeout 3600 wget -q -O "$file" "$1"
        )
        fetch() (
          max=$1 file=./$4 PATH=$PATH:/usr/local/bin:/usr/bin:/bin
          cd "${MESOS_SANDBOX:-.}" && mkdir -p "${file%/*}" || fail "the sandbox is not writable"
          download "$3" || fail "the download failed, or exceeds $max bytes"
          case $2 in
            executable) chmod +x "$file" ;;
            zip) measure unzip -p "$file"; unzip -qo "$file" ;;
            gz) measure gzip -dc "$file"; gzip -df "$file" ;;
            tar) tar -xof "$file" ;;
            gzip | bzip2 | xz) measure "$2" -dc "$file"; "$2" -t "$file" && "$2" -dc "$file" | tar -xof - ;;
          esac || fail "the extraction failed"
        )
        skep_max=$1; shift
        while [ "$1" != -- ]; do fetch "$skep_max" "$1" "$2" "$3" </dev/null || exit 1; shift 3; done
        shift; exec "$@"
        """;

    private static readonly (string Suffix, string Action)[] Archives =
    [
        (".tar.gz", "gzip"), (".tgz", "gzip"), (".tar.bz2", "bzip2"), (".tbz2", "bzip2"), (".tar.xz", "xz"), (".txz", "xz"),
        (".tar", "tar"), (".gz", "gz"), (".zip", "zip"),
    ];

    /// <summary>The words that precede the task's command; none without URIs.</summary>
    /// <exception cref="LaunchRefusedException">A URI is invalid.</exception>
    public static string[] PrefixFor(CommandInfo command, long maxBytes = MaxBytes) => command.Uris.Count switch
    {
        0 => [],
        > MaxUris => throw new LaunchRefusedException($"it has {command.Uris.Count} uris; at most {MaxUris} are allowed"),
        _ => [TaskSpecs.Shell, "-c", Script, "fetch", $"{maxBytes}", .. command.Uris.SelectMany(ArgumentsOf), "--"],
    };

    // A URI may contain a password, so errors name it by its index.
    private static string[] ArgumentsOf(FetchUri uri, int index)
    {
        if (!Uri.TryCreate(uri.Value, UriKind.Absolute, out Uri? parsed)
            || parsed is not ({ Scheme: "http" or "https" or "ftp" or "ftps" } or { IsFile: true, LocalPath: ['/', ..] }))
        {
            throw new LaunchRefusedException($"uris[{index}] is invalid: expected an http, https, ftp or ftps URL, or an absolute path");
        }
        string file = uri.OutputFile.Length > 0 ? uri.OutputFile : Path.GetFileName(parsed.LocalPath);
        if (file.Split('/').Any(static part => part is "" or "..") || file.Any(char.IsControl))
        {
            throw new LaunchRefusedException($"uris[{index}] needs a file name: set output_file to a relative path inside the sandbox");
        }
        string action = uri.Executable ? "executable"
            : Array.Find(Archives, a => uri.Extract && file.EndsWith(a.Suffix, StringComparison.OrdinalIgnoreCase)).Action ?? "keep";
        return [action, parsed.IsFile ? parsed.LocalPath : uri.Value.Trim(), file];
    }
}
