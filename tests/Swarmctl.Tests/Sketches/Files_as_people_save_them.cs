using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Sketches.Reading;
using static Swarmctl.Tests.Sketches.SketchRun;

namespace Swarmctl.Tests.Sketches;

/// <summary>
/// A file that was saved again on Windows, by a spreadsheet or by log rotation gives the answer of the plain one, or says why
/// not.
/// </summary>
public sealed class Files_as_people_save_them : IDisposable
{
    private const string Lines = "10.0.0.1\n10.0.0.2\nGrüße\n10.0.0.1\n10.0.0.1\n";
    private const string Csv = "Order,Remark,City\n1,plain,Ulm\n2,\"two\nlines, \"\"quoted\"\"\",Köln\n3,5\" pipe,Ulm\n";

    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-saved-").FullName;

    public static TheoryData<string> Encodings =>
    [
        "plain",
        "crlf",
        "bom",
        "bom crlf",
        "utf-16",
        "utf-16 be",
        "utf-16 without mark",
        "gzip",
        "gzip in two members",
        "zstd",
        "zstd in two frames",
        "utf-16 gzip",
    ];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task Lines_are_the_same_keys_from_a_file_and_from_a_pipe(string saved)
    {
        byte[] bytes = Save(Lines, saved);
        string expected =
            """{"keys":[{"key":"10.0.0.1","at_least":2,"at_most":3}],"confidence":0.9816843611112658,"total":5,"lines":5,"lines_without_key":0}"""
                + "\n";
        string[] asked = ["sketch", "freq", "--key", "10.0.0.1", "--format", "json"];
        Assert.Equal((0, expected, ""), await RunAsync([], [.. asked, File("file", bytes)]));
        Assert.Equal((0, expected, ""), await RunAsync(new Trickle(bytes), new MemoryStream(), asked));
    }

    [Theory]
    [MemberData(nameof(Encodings))]
    public async Task Columns_and_fields_are_the_same_keys(string saved)
    {
        Assert.Equal(["Köln 1", "Ulm 2"], await CountsAsync(Save(Csv, saved), "--csv", "City"));
        Assert.Equal(
            ["ada 2", "ben 1"],
            await CountsAsync(Save("{\"user\":\"ada\"}\n{\"user\":\"ada\"}\n{\"user\":\"ben\"}\n", saved), "--json", "user"));
    }

    [Fact]
    public async Task Byte_order_marks_within_concatenated_files_are_ignored() =>
        Assert.Equal(["a 2", "b 2"], await CountsAsync([.. Save("a\nb\n", "bom"), .. Save("a\nb\n", "bom crlf")]));

    [Theory]
    [InlineData("gzip")]
    [InlineData("zstd")]
    public async Task A_file_that_was_cut_short_is_refused(string saved)
    {
        byte[] whole = Save(string.Concat(Enumerable.Range(0, 5000).Select(static i => $"line {i * 7919}\n")), saved);
        foreach (int length in new[] { 15, whole.Length / 2, whole.Length - 1 })
        {
            (int exitCode, string output, string error) = await RunAsync([], "sketch", "distinct", File("cut", whole[..length]));
            Assert.Equal((CommandFactory.FailureExitCode, ""), (exitCode, output));
            Assert.Contains($"the {saved} file is truncated", error, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("fd377a585a000004", "xz -dc")]
    [InlineData("425a68393141592653590000", "bzip2 -dc")]
    [InlineData("504b030414000600", "save the sheet as CSV")]
    public async Task What_cannot_be_read_is_refused_with_the_way_to_read_it(string begin, string remedy) =>
        Assert.Contains(remedy, (await RunAsync(Convert.FromHexString(begin), "sketch", "distinct")).Error, StringComparison.Ordinal);

    [Theory]
    [InlineData("Order;Remark;City\n1;a, b;Ulm\n2;c;Ulm\n")]
    [InlineData("Order;City;Price\n1;Ulm;1,50\n2;Ulm;2,75\n")]
    [InlineData("Order\tCity\n1\tUlm\n2\tUlm\n")]
    [InlineData("sep=;\r\nOrder;City\r\n1;Ulm\r\n2;Ulm\r\n")]
    [InlineData("sep=|\nOrder|City\n1|Ulm\n2|Ulm\n")]
    [InlineData("\n\nORDER , city \n1,Ulm\n2,Ulm\n\n")]
    [InlineData("\"Order\",\"City\"\n\"1\",\"Ulm\"\n,,\n\"2\",\"Ulm\"")]
    [InlineData("city,City\nno,Ulm\nno,Ulm\n")]
    [InlineData("Order, Remark, City\n1, \"a, b\nc\" , Ulm\n2, c, \"Ulm\"\n  \n")]
    [InlineData("Order,City\r1,Ulm\r2,Ulm\r")]
    public async Task Spreadsheets_divide_and_name_columns_in_many_ways(string csv) =>
        Assert.Equal(["Ulm 2"], await CountsAsync([], "--csv", "City", File("sheet.csv", Encoding.UTF8.GetBytes(csv))));

    [Fact]
    public async Task A_comma_divides_columns_by_number_whatever_else_the_text_has() =>
        Assert.Equal(
            ["/a 2"],
            await CountsAsync(
                "10.0.0.1,Mozilla (iPhone; CPU; U; en),/a\n10.0.0.2,Mozilla (iPhone; CPU; U; en),/a\n"u8.ToArray(), "--csv", "3"));

    [Theory]
    [InlineData("Orders of March\n\nOrder,City\n1,Ulm\n", "\"Orders of March\"", "above the header")]
    [InlineData("Orders of March,,\nOrder,City,x\n1,Ulm,x\n", "\"Orders of March,,\"", "above the header")]
    [InlineData("Order,Town\n1,Ulm\n", "\"Order\", \"Town\"", "2 columns")]
    [InlineData("CITY,city\n1,Ulm\n", "columns 1 and 2", "--csv 1")]
    [InlineData("City,x\n\"Ulm,1\nBonn,2\n", "has no closing quote", "Ulm,1")]
    [InlineData("City,x\n\"Ulm\"s,1\n", "closing quote", "Ulm")]
    public async Task A_column_that_is_not_there_is_missed_with_what_is(string csv, string first, string second)
    {
        string error = await ErrorAsync(csv, "sketch", "distinct", "--csv", "City");
        Assert.Contains(first, error, StringComparison.Ordinal);
        Assert.Contains(second, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""[{"user":"ada"},{"user":"ben","tags":["}","\"{"]},{"user":"ada"}]""")]
    [InlineData("[\n  {\n    \"user\": \"ada\"\n  },\n  {\n    \"user\": \"ben\"\n  },\n  {\n    \"user\": \"ada\"\n  }\n]\n")]
    [InlineData("{\n  \"user\": \"ada\"\n}\n{\n  \"user\": \"ben\"\n}\n{\n  \"user\": \"ada\"\n}\n")]
    [InlineData("""{"user":"ada"}{"user":"ben"}{"user":"ada"}""")]
    [InlineData("[2026-01-01] begun\n{\"user\":\"ada\"}\n{\"user\":\"ben\"}\n{ \"user\": \n{\"user\":\"ada\"}\n")]
    public async Task JSON_objects_are_found_however_they_are_laid_out(string json) =>
        Assert.Equal(["ada 2", "ben 1"], await CountsAsync(Encoding.UTF8.GetBytes(json), "--json", "user"));

    [Theory]
    [InlineData("""{"User":"ada","id":1}""", "\"User\", \"id\"", "--json", "user")]
    [InlineData("ada\nben\n", "not a JSON object", "--json", "user")]
    [InlineData("a,b\nc,d\n", "no column 3", "--csv", "3")]
    public async Task Nothing_found_is_an_error_with_its_cause(string text, string cause, params string[] where)
    {
        Assert.Contains(
            cause,
            await ErrorAsync(text, ["sketch", "distinct", .. where, "-o", Path.Combine(_directory, "saved")]),
            StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
        Assert.StartsWith(
            "{\"distinct\":0,", await OutputAsync("", ["sketch", "distinct", .. where, "--format", "json"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Keys_in_an_older_encoding_are_counted_with_a_warning()
    {
        (int exitCode, string output, string error) = await RunAsync(
            [(byte)'K', 0xf6, (byte)'l', (byte)'n', (byte)'\n'], "sketch", "top", "--format", "json");
        Assert.Equal((0, true), (exitCode, output.Contains("\"total\":1", StringComparison.Ordinal)));
        Assert.Contains("iconv -f WINDOWS-1252", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exceeded_limits_are_reported()
    {
        string deep = string.Concat(Enumerable.Repeat("{\"a\":", 600)) + "1" + new string('}', 600) + "\n";
        Assert.Contains("deeper than 512", await ErrorAsync(deep, "sketch", "distinct", "--json", "b"), StringComparison.Ordinal);
        Assert.Contains(
            "longer than 1048576 bytes",
            await ErrorAsync("a,\"" + new string('x', 3_000_000), "sketch", "distinct", "--csv", "1"),
            StringComparison.Ordinal);
        string wide = string.Join(',', Enumerable.Range(0, 100_000)) + ",last\n" + new string(',', 100_000) + "here\n";
        Assert.Equal(["here 1"], await CountsAsync(Encoding.UTF8.GetBytes(wide), "--csv", "last"));
    }

    private static async Task<string[]> CountsAsync(byte[] bytes, params string[] where)
    {
        (int exitCode, string output, string error) = await RunAsync(
            new Trickle(bytes), new MemoryStream(), ["sketch", "top", "--format", "json", .. where]);
        Assert.Equal((0, ""), (exitCode, error));
        using var answer = JsonDocument.Parse(output);
        return [.. answer.RootElement.GetProperty("top").EnumerateArray().Select(
            static k => $"{k.GetProperty("key").GetString()} {k.GetProperty("at_least").GetInt64()}").Order(StringComparer.Ordinal)];
    }

    private static byte[] Save(string text, string how)
    {
        byte[] bytes = how.Contains("crlf", StringComparison.Ordinal)
            ? Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r\n"))
            : Encoding.UTF8.GetBytes(text);
        byte[] first = bytes[..(bytes.Length / 3)], rest = bytes[first.Length..];
        return how switch
        {
            "bom" or "bom crlf" => [.. Encoding.UTF8.Preamble, .. bytes],
            "utf-16" => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)],
            "utf-16 be" => [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(text)],
            "utf-16 without mark" => Encoding.Unicode.GetBytes(text),
            "gzip" => Gzip(bytes),
            "gzip in two members" => [.. Gzip(first), .. Gzip(rest)],
            "zstd" => Zstandard(bytes),
            "zstd in two frames" => [.. Zstandard(first), .. Zstandard(rest)],
            "utf-16 gzip" => Gzip(Save(text, "utf-16")),
            _ => bytes,
        };
    }

    private static byte[] Gzip(byte[] bytes)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
        {
            gzip.Write(bytes);
        }
        return packed.ToArray();
    }

    private static byte[] Zstandard(byte[] bytes)
    {
        using var compressor = new ZstdSharp.Compressor();
        return compressor.Wrap(bytes).ToArray();
    }

    private string File(string name, byte[] bytes)
    {
        string path = Path.Combine(_directory, name);
        System.IO.File.WriteAllBytes(path, bytes);
        return path;
    }

    // Gives as little at a time as a pipe may.
    private sealed class Trickle(byte[] bytes) : ReadOnlyStream
    {
        private readonly MemoryStream _all = new(bytes);

        public override int Read(Span<byte> buffer) => _all.Read(buffer[..Math.Min(buffer.Length, bytes.Length > 10_000 ? 10_000 : 1)]);
    }
}
