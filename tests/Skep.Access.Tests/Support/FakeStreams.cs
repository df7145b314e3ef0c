using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.V1;

namespace Skep.Access.Tests.Support;

/// <summary>The users' records in streams. A credential's stored key is the password itself.</summary>
internal sealed class FakeStreams : IScramCredentials
{
    private readonly System.Collections.Concurrent.ConcurrentDictionary<string, User> _records = [];

    /// <summary>The users who have an ACL.</summary>
    public HashSet<string> Acls { get; } = [];

    /// <summary>The error of all writes; null if they succeed.</summary>
    public StatusCode? Fails { get; set; }

    public bool IsLeading { get; set; } = true;

    public IEnumerable<string> Names => _records.Keys;

    public User? Find(string name) => _records.GetValueOrDefault(name);

    public string? PasswordOf(string name) => Find(name)?.Proofs.FirstOrDefault()?.StoredKey.ToStringUtf8();

    public PasswordProof[] Derive(string password) => [new() { StoredKey = ByteString.CopyFromUtf8(password) }];

    /// <summary>Writes as Kafka's tools and managers of 0.2.0 do: without the store.</summary>
    public void Set(string name, string password) => _records[name] = new() { Name = name, Proofs = { Derive(password) } };

    public Task RequireLeaderAsync(CancellationToken ct) =>
        IsLeading ? Task.CompletedTask : throw Refusal.Of(StatusCode.Unavailable, "not the leader");

    public Task PutAsync(User user, bool isNew) => WriteAsync(() =>
    {
        Assert.Equal(isNew, Find(user.Name) is null);
        _records[user.Name] = user;
    });

    public Task RemoveAsync(string name) => WriteAsync(() =>
    {
        Assert.True(_records.TryRemove(name, out _));
        Acls.Remove(name);
    });

    private Task WriteAsync(Action write)
    {
        if (Fails is { } code)
        {
            throw Refusal.Of(code, "streams failed");
        }
        write();
        return Task.CompletedTask;
    }
}
