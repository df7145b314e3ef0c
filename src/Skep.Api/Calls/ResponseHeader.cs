namespace Skep.Api.Calls;

/// <summary>The headers of responses that clients read.</summary>
public static class ResponseHeader
{
    /// <summary>Marks a response that may be stale. Its value is the reason.</summary>
    public const string Stale = "skep-may-be-stale";
}
