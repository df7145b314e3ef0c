using Skep.V1;
using Swarmctl.Catalog;

namespace Swarmctl.Tests.Catalog;

public sealed class The_upgrade_of_a_package
{
    [Theory]
    [InlineData("1.0", "task.container.env.MEMBERS", false)]
    [InlineData("1.0", "task.container.image", true)]
    [InlineData("1.1", "task.container.env.MEMBERS", true)]
    public void Needs_a_backup_for_a_new_version_or_image(string version, string changedField, bool needsBackup)
    {
        var prepared = new PreparedPackage { InstalledVersion = "1.0", Stack = new() { Package = new() { Version = version } } };
        var plan = new StackPlan
        {
            Volumes = { new PlannedVolume { Name = "data" } },
            Objects = { new PlannedObject { Plan = new() { Changes = { new FieldChange { Field = changedField } } } } },
        };

        Assert.Equal(needsBackup, InstallCommand.MayMigrateData(prepared, plan));
    }
}
