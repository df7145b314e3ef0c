using System.Runtime.CompilerServices;

namespace Skep.Acceptance;

/// <summary>
/// Keeps every swarmctl that a test starts, directly or through a script, from contacting Docker Hub. A test with a registry of its own
/// passes <c>--no-resolve-image=false</c>.
/// </summary>
internal static class NoRegistries
{
    [ModuleInitializer]
    public static void Set() => Environment.SetEnvironmentVariable("SWARM_NO_RESOLVE_IMAGE", "1");
}
