using Google.Protobuf;
using Skep.Compose.Catalog;
using Skep.Compose.Model;
using Skep.Compose.Tests.Translation;
using Skep.V1;
using File = Skep.V1.StackSource.Types.File;

namespace Skep.Compose.Tests.Catalog;

internal static class Packages
{
    public static File File(string path, string text) => new() { Path = path, Data = ByteString.CopyFromUtf8(text), Mode = 0b110_100_100 };

    /// <summary>Installs the only package among these files as the stack "shop".</summary>
    /// <param name="inputs">Each is NAME=VALUE.</param>
    public static Translated Prepare(File[] files, params string[] inputs)
    {
        CatalogEntry entry = Assert.Single(SourceFiles.Describe(files, []));
        var problems = new Problems();
        if (Package.Open(entry, SourceFiles.Of(entry, files), problems) is not { } package)
        {
            return new(null, problems.All);
        }
        var given = inputs.Select(static input => input.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]);
        PreparedPackage prepared = package.Prepare("shop", given, new Dictionary<string, string>(), overrideText: "");
        return new(prepared.Stack, prepared.Problems);
    }
}
