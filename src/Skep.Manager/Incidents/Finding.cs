using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>A problem at one moment. It becomes an incident if it lasts.</summary>
/// <param name="Delay">How long it must last; null if it only keeps an open incident from ending.</param>
/// <param name="Describe">Returns the subject, summary, fix and page. It is called only when an incident opens.</param>
internal sealed record Finding(string Kind, string SubjectId, TimeSpan? Delay, Func<Incident> Describe)
{
    public const string Service = "service";
    public const string Node = "node";
    public const string Quorum = "quorum";
    public const string Streams = "streams";
    public const string Certificate = "certificate";
    public const string Backup = "backup";
    public const string Volume = "volume";
    public const string Disk = "disk";
    public const string ClonedNode = "clone";

    public static Incident Text(string subject, string summary, string fix, string page) =>
        new() { Subject = subject, Summary = summary, Fix = fix, Page = page };
}
