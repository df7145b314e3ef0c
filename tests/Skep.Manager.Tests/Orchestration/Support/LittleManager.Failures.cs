using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Why;

namespace Skep.Manager.Tests.Orchestration;

internal sealed partial class LittleManager
{
    /// <summary>Counts the failures of services, until the next <see cref="StartManager"/>.</summary>
    public void RecordFailures()
    {
        Start(new FailureRecorder(Store, Time, NullLogger.Instance));
        Settle();
    }
}
