using Grpc.Core;
using Skep.Api;
using Skep.Manager.VolumeOperations;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>Keeps the repositories that compose files can name.</summary>
public sealed class RepositoriesService : BackupRepositories.BackupRepositoriesBase
{
    // An empty restic repository. It shows that the location can be written, and that all its backups get the same passphrase.
    private const string Probe = "_stacks";

    private readonly ClusterStore _store;
    private readonly OpenVolumeSession _open;

    internal RepositoriesService(ClusterStore store, OpenVolumeSession open) => (_store, _open) = (store, open);

    public override async Task<NamedRepository> Put(NamedRepository request, ServerCallContext context)
    {
        if (!ObjectNames.IsPlain(request.Name))
        {
            throw Refusal.Invalid("invalid name of a repository: expected up to 64 letters, digits, hyphens, underscores and dots");
        }
        BackupRequests.CheckRepository(request.Repository);
        if (_store.Read(StackRequests.WhyTooEarly) is { } reason)
        {
            throw Refusal.Precondition(reason);
        }
        try
        {
            using IVolumeSession session = await _open("", new() { Volume = VolumeBackups.OfStack("") }, context.CancellationToken);
            var step = new VolumeStep { Action = VolumeStep.Types.Action.OpenRepository, Repository = request.Repository.Of(Probe) };
            await Task.Run(() => session.RunAsync(step, context.CancellationToken));
        }
        catch (IOException e)
        {
            throw Refusal.Precondition(e.Message);
        }
        var named = new NamedRepository { Name = request.Name, Repository = request.Repository };
        await _store.WriteAsync(tx => StoredRepositories.Put(tx, named));
        return _store.Read(view => Describe(view, named));
    }

    public override async Task<NamedRepository> Remove(RemoveRepositoryRequest request, ServerCallContext context)
    {
        NamedRepository removed = null!;
        await _store.WriteAsync(tx =>
        {
            removed = Describe(tx, StoredRepositories.Get(tx, request.Name));
            if (removed.Stacks.Count > 0)
            {
                throw Refusal.Precondition(
                    $"these stacks are backed up to repository {removed.Name}: {UserText.List(removed.Stacks)}. "
                    + "Change their x-skep.backup first");
            }
            StoredRepositories.Remove(tx, request.Name);
        });
        return removed;
    }

    public override Task<RepositoryList> List(ListRepositoriesRequest request, ServerCallContext context) =>
        Task.FromResult(_store.Read(view => new RepositoryList
        {
            Repositories =
                { StoredRepositories.All(view).Select(named => request.OnlyNames ? new() { Name = named.Name } : Describe(view, named)) },
        }));

    private static NamedRepository Describe(IStoreView view, NamedRepository named) => new()
    {
        Name = named.Name,
        Repository = new() { Location = named.Repository.Location },
        Stacks =
        {
            BackupSchedules.All(view).Where(schedule => schedule.Location == named.Name)
                .Select(static schedule => VolumeBackups.StackOf(schedule.Volume)).OfType<string>(),
        },
    };
}
