using Skep.V1;

namespace Skep.Api;

/// <summary>
/// The users' SCRAM credentials, which streams replicates to the brokers. A user without any has an empty record there, which ACLs and
/// client certificates refer to. Failures are <c>RpcException</c>s; after Unavailable, a change may or may not have been applied.
/// </summary>
public interface IScramCredentials
{
    /// <summary>The names of all records.</summary>
    IEnumerable<string> Names { get; }

    /// <summary>The record with exactly this name, or null.</summary>
    User? Find(string name);

    /// <summary>Derives a credential for each mechanism. It takes some milliseconds.</summary>
    PasswordProof[] Derive(string password);

    /// <summary>Waits briefly until this manager leads the records' group, so that its reads are current.</summary>
    Task RequireLeaderAsync(CancellationToken ct);

    /// <summary>Creates or replaces a record.</summary>
    Task PutAsync(User user, bool isNew);

    /// <summary>Removes a record with its ACLs, and closes the user's connections.</summary>
    Task RemoveAsync(string name);
}
