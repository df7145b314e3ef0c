using Microsoft.Extensions.Logging;
using Skep.Manager.Routing.Acme;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The client and the account for one version of the ACME settings, which the running orders share.</summary>
internal sealed class AcmeSession(
    ClusterStore store, RoutingSettings settings, AcmeClient client, ILogger logger, CancellationToken leading) : IDisposable
{
    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(leading);
    private readonly SemaphoreSlim _gate = new(1);

    public RoutingSettings Settings => settings;

    public AcmeClient Client => client;

    /// <summary>Canceled when the settings change or the leader steps down.</summary>
    public CancellationToken Ending => _ending.Token;

    /// <summary>The account at the authority, which is created if necessary.</summary>
    /// <exception cref="AcmeException">The registration failed.</exception>
    public async Task<AcmeAccount> AccountAsync()
    {
        await _gate.WaitAsync(Ending);
        try
        {
            StoredAcmeAccount account = store.Read(Stored) ?? await CreateKeyAsync();
            if (account.Url.Length == 0)
            {
                account = await RegisterAsync(account);
            }
            if (account.Email != settings.AcmeEmail)
            {
                await client.SetEmailAsync(new(account.Key, account.Url), settings.AcmeEmail, Ending);
                await SaveAsync(new(account) { Email = settings.AcmeEmail });
            }
            return new(account.Key, account.Url);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Makes the next attempt register the key again. That finds the account if it exists, and creates it otherwise.</summary>
    public Task DoubtAccountAsync() => store.UpdateAsync(
        tx =>
        {
            if (Stored(tx) is { Url.Length: > 0 } account)
            {
                StoredCertificates.Account.Put(tx, StoredCertificates.Single, new(account) { Url = "" });
            }
        },
        Ending);

    public Task EndAsync() => _ending.CancelAsync();

    public void Dispose()
    {
        client.Dispose();
        _gate.Dispose();
        _ending.Dispose();
    }

    private StoredAcmeAccount? Stored(IStoreView view) =>
        StoredCertificates.Account.Find(view, StoredCertificates.Single) is { } account && account.Directory == settings.AcmeDirectory
            ? account
            : null;

    private async Task<StoredAcmeAccount> RegisterAsync(StoredAcmeAccount account)
    {
        try
        {
            (string url, bool isNew) = await client.RegisterAsync(account.Key, settings.AcmeEmail, Ending);
            if (isNew)
            {
                SiteCertificateLog.AccountCreated(logger, url);
            }
            return await SaveAsync(new(account) { Url = url, Email = isNew ? settings.AcmeEmail : account.Email });
        }
        catch (AcmeException e) when (e.Problem?.Type == "unauthorized")
        {
            // The key of a deactivated account cannot register again.
            await CreateKeyAsync();
            throw;
        }
    }

    private Task<StoredAcmeAccount> CreateKeyAsync() => SaveAsync(new() { Directory = settings.AcmeDirectory, Key = PemBundle.NewKey() });

    private async Task<StoredAcmeAccount> SaveAsync(StoredAcmeAccount account)
    {
        await store.UpdateAsync(tx => StoredCertificates.Account.Put(tx, StoredCertificates.Single, account), Ending);
        return account;
    }
}
