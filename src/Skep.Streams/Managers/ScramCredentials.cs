using Grpc.Core;
using Skep.Api;
using Skep.Streams.Access;
using Skep.V1;
using User = Skep.V1.User;

namespace Skep.Streams.Managers;

/// <summary>The users' records in the streams' metadata. The store owns the users, and keeps these records in step.</summary>
public sealed class ScramCredentials(StreamsService streams, TimeProvider time) : IScramCredentials
{
    // The group's leadership follows the managers' leadership after a moment.
    private const int MaxPolls = 60;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public IEnumerable<string> Names => streams.Metadata.Access.Users.Keys;

    public User? Find(string name) => streams.Metadata.Access.Users.GetValueOrDefault(name)?.ToMessage();

    public PasswordProof[] Derive(string password) => Scram.Prove(password);

    public async Task RequireLeaderAsync(CancellationToken ct)
    {
        for (int i = 0; i < MaxPolls && !streams.IsLeading; i++)
        {
            await Task.Delay(PollInterval, time, ct);
        }

        AccessCommands.RequireBegun(streams);
        if (!streams.IsLeading)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this manager is not the leader for streams metadata: try again"));
        }
    }

    public Task PutAsync(User user, bool isNew) =>
        AccessCommands.RunAsync(streams, new StreamsCommand { PutUser = new PutUser { User = user, IsNew = isNew } });

    public Task RemoveAsync(string name) => AccessCommands.RunAsync(streams, new StreamsCommand { RemoveUser = name });
}
