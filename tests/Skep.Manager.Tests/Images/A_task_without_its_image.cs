using Docker.Swarmkit.V1;
using Skep.Manager.Why;
using Skep.TestObjects;

namespace Skep.Manager.Tests.Images;

public sealed class A_task_without_its_image
{
    [Theory]
    [InlineData("cannot load the cluster's image app:2: write /f: no space left on device", "Free disk space")]
    [InlineData("No such image: app:1 (pulling the image failed: unauthorized: authentication required)", "swarmctl registry login")]
    [InlineData("No such image: app:1 (pulling the image failed: no basic auth credentials)", "swarmctl registry login")]
    [InlineData("No such image: app:1 (pulling the image failed: connection refused)", "can reach the registry")]
    public void Gets_advice_that_fits_the_cause(string error, string advice)
    {
        SwarmTask task = A.Task("t1", state: TaskState.Rejected).With(t => t.Status.Err = error);

        Assert.Contains(advice, EndingExplainer.Explain(task, null, "web")?.Mend, StringComparison.Ordinal);
    }
}
