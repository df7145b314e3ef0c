namespace Skep.Api;

/// <summary>The file with which a person accepts a host directory that is not the one that tasks have used.</summary>
public static class AcceptFile
{
    public const string Name = ".skep-accept";
}
