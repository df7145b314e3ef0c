namespace Skep.Manager.Problems;

/// <summary>The kinds that more than their own source must know, because a released field or a permission depends on them.</summary>
internal static class ProblemKinds
{
    public const string Service = "service";
    public const string Volume = "volume";
    public const string VolumeOperation = "volume-operation";
    public const string Backup = "backup";
    public const string Clone = "clone";
    public const string Image = "image";
    public const string Router = "router";
    public const string Route = "route";
    public const string Certificate = "certificate";
    public const string Receiver = "receiver";
}
