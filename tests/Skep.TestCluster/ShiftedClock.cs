using System.Diagnostics;
using System.Globalization;

namespace Skep.TestCluster;

/// <summary>Gives a process another date, by libfaketime. The faketime command would run it as a child, and get its signals.</summary>
internal static class ShiftedClock
{
    public static void Apply(ProcessStartInfo start, int offsetDays)
    {
        if (offsetDays == 0)
        {
            return;
        }
        Assert.SkipUnless(File.Exists("/usr/bin/faketime"), "faketime is not here: apt-get install faketime");
        start.Environment["LD_PRELOAD"] = "/usr/$LIB/faketime/libfaketimeMT.so.1";
        start.Environment["FAKETIME"] = offsetDays.ToString("+0;-0", CultureInfo.InvariantCulture) + "d";

        // Timers and the times of files stay real.
        start.Environment["FAKETIME_DONT_FAKE_MONOTONIC"] = "1";
        start.Environment["FAKETIME_FORCE_MONOTONIC_FIX"] = "0";
        start.Environment["NO_FAKE_STAT"] = "1";
    }
}
