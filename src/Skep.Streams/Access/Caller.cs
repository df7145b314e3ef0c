namespace Skep.Streams.Access;

/// <summary>The client that makes a request.</summary>
/// <param name="User">Its user; empty if it has not logged in.</param>
/// <param name="Host">Its address.</param>
internal readonly record struct Caller(string User, string Host);
