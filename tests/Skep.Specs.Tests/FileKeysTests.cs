using Skep.Specs.Stacks;

namespace Skep.Specs.Tests;

public sealed class FileKeysTests
{
    [Theory]
    [InlineData("task.container.image", "image")]
    [InlineData("task.container.env.memory_bytes", "environment.memory_bytes")]
    [InlineData("task.container.args", "command")]
    [InlineData("task.container.command", "entrypoint")]
    [InlineData("task.container.hostname", "hostname")]
    [InlineData("task.container.hosts", "extra_hosts")]
    [InlineData("task.container.mounts[1].readonly", "volumes[1].read_only")]
    [InlineData("task.container.secrets[0].file.name", "secrets[0].target")]
    [InlineData("task.container.healthcheck.start_period", "healthcheck.start_period")]
    [InlineData("task.resources.limits.nano_cpus", "deploy.resources.limits.cpus")]
    [InlineData("annotations.labels.skep.route", "label skep.route")]
    [InlineData("annotations.labels.skep.privileged", "privileged")]
    [InlineData("annotations.labels.team", "deploy.labels.team")]
    [InlineData("endpoint.ports[0].published_port", "ports[0].published")]
    [InlineData("replicated.replicas", "deploy.replicas")]
    [InlineData("update.order", "deploy.update_config.order")]
    [InlineData("task.force_update", "")]
    public void A_field_has_the_key_that_sets_it(string field, string key) => Assert.Equal(key, FileKeys.Find(field));
}
