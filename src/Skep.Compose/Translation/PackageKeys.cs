using Skep.Api;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>The keys of <c>x-skep</c> that describe a package.</summary>
internal static class PackageKeys
{
    private const int MaxVersionLength = 64;
    private const int MaxNotesLength = 8 * 1024;

    public static void Apply(StackDraft stack)
    {
        Setting keys = stack.Root["x-skep"];

        // The reader has applied the first, and only the catalog shows the others.
        Array.ForEach(["inputs", "description", "tags"], key => keys[key].Whole());
        var package = new StackPackage
        {
            Name = keys["name"].Text ?? "",
            Version = Limited(keys["version"], MaxVersionLength),
            UpgradesFrom = Limited(keys["upgrades-from"], MaxVersionLength),
            UpgradeNotes = Limited(keys["upgrade-notes"], MaxNotesLength),
            Notes = Limited(keys["notes"], MaxNotesLength).TrimEnd(),
            Inputs = { stack.Project.Used.GivenInputs },
        };
        if (!PackageVersions.IsRange(package.UpgradesFrom))
        {
            keys["upgrades-from"].Error("expected bounds, such as \">=2.0.0\" or \">=2.0.0 <3.0.0\"");
        }
        if (!keys["name"].Exists)
        {
            return;
        }
        if (!ObjectNames.IsPlain(package.Name))
        {
            keys["name"].Error("expected up to 64 letters, digits, hyphens, underscores and dots");
        }
        stack.Spec.Package = package;
    }

    private static string Limited(Setting setting, int maxLength)
    {
        if (setting.Text?.Length > maxLength)
        {
            setting.Error($"expected at most {maxLength} characters");
        }
        return setting.Text ?? "";
    }
}
