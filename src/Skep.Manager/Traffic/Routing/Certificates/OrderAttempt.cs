using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Routing.Acme;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>
/// Advances a host's order until it succeeds, fails or must wait for the authority. Whatever a request depends on is stored before it, and
/// the authority's status of the order selects the next step. Another leader can therefore continue at any point, with the same order.
/// </summary>
/// <param name="stored">The host's record as the store has it. The attempt stops if anything else changes it.</param>
internal sealed class OrderAttempt(OrderContext context, AcmeSession session, Site site, StoredAcmeOrder? stored)
{
    private const int MaxPolls = 30;
    private const int MaxCommonNameLength = 64;

    private static readonly TimeSpan RouterTimeout = TimeSpan.FromSeconds(15);

    // An authority that reads from replicas may not find an order that it has just created.
    private static readonly TimeSpan ReplicationTime = TimeSpan.FromMinutes(10);

    private readonly string _host = site.Host;
    private readonly AcmeClient _client = session.Client;
    private readonly CancellationToken _ct = session.Ending;
    private readonly StoredAcmeOrder _order =
        (OrderBackoff.Under(session.Settings, stored) ?? OrderBackoff.First(session.Settings)).Clone();
    private StoredAcmeOrder? _stored = stored;

    private DateTimeOffset Now => context.Time.GetUtcNow();

    public async Task RunAsync()
    {
        try
        {
            if (await TryAdvanceAsync() is { } failure)
            {
                StoredAcmeOrder failed = OrderBackoff.AfterFailure(_order, failure, Now);
                await WriteAsync(tx => StoredCertificates.Orders.Put(tx, _host, failed));
                context.Counts.Add(failure);
                SiteCertificateLog.OrderFailed(context.Logger, _host, failure.Problem, OrderBackoff.DueAt(failed));
            }
        }
        catch (SupersededException)
        {
            // The next attempt starts from the changed record.
        }
    }

    private async Task<OrderFailure?> TryAdvanceAsync()
    {
        try
        {
            AcmeAccount account = await session.AccountAsync();
            return await (site.UsesDns ? ObtainByDnsAsync(account) : AdvanceAsync(account));
        }
        catch (AcmeException e)
        {
            var failure = OrderFailure.OfRequest(e, session.Settings.AcmeDirectory);
            if (e.IsNotFound && Now - _order.Placed?.PlacedAt.ToDateTimeOffset() < ReplicationTime)
            {
                return OrderFailure.YoungOrderNotFound;
            }
            if (e.Problem?.Type is "accountDoesNotExist" or "unauthorized" or "malformed")
            {
                await session.DoubtAccountAsync();
            }
            return e.Problem?.Type == "accountDoesNotExist" ? failure with { IsOutage = true, EndsOrder = true }
                : failure with { EndsOrder = e.IsNotFound };
        }
    }

    // lego does all in one run, so a leader that takes over starts another order.
    private async Task<OrderFailure?> ObtainByDnsAsync(AcmeAccount account)
    {
        _order.Placed = null;
        await SaveAsync("waiting for lego to validate the host by DNS");
        string key = PemBundle.NewKey();
        try
        {
            Dictionary<string, string> credentials =
                context.Store.Read(view => DnsValidation.CredentialsOf(session.Settings.AcmeDns, view));
            return await StoreAsync(await Lego.ObtainAsync(session.Settings, credentials, account, SigningRequest(key), _ct), key);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            return OrderFailure.OfLego(e, _host);
        }
    }

    private async Task<OrderFailure?> AdvanceAsync(AcmeAccount account)
    {
        if (_order.Placed?.AccountUrl != account.Url)
        {
            // The first write keeps a leader that cannot write from placing order after order. One that fails before the second write
            // leaves an order behind that nobody finalizes.
            _order.Placed = null;
            await SaveAsync("placing the order");
            string url = await _client.PlaceOrderAsync(account, _host, RenewalCheck.IdOf(site, session.Settings), _ct);
            _order.Placed = new() { Url = url, AccountUrl = account.Url, Key = PemBundle.NewKey(), PlacedAt = Now.ToTimestamp() };
            await SaveAsync("reading the authority's challenge");
        }
        AcmeOrder order = await _client.GetOrderAsync(account, _order.Placed.Url, _ct);
        if (order.Status == "ready")
        {
            try
            {
                order = await _client.FinalizeAsync(account, order, SigningRequest(_order.Placed.Key), _ct);
            }
            catch (AcmeException e) when (e.Problem?.Type == "orderNotReady")
            {
                // The previous leader's request arrived first.
            }
        }
        return order.Status switch
        {
            "pending" => await AuthorizeAsync(account, order),
            "valid" => await StoreAsync(await _client.DownloadAsync(account, order.Certificate!, _ct), _order.Placed.Key),
            "invalid" => OrderFailure.OfValidation(await ErrorOfAsync(account, order), _host),
            _ => await PollLaterAsync("issue the certificate", order.RetryAfter, mayAbandon: false),
        };
    }

    private async Task<OrderFailure?> AuthorizeAsync(AcmeAccount account, AcmeOrder order)
    {
        AcmeAuthorization authorization = await _client.GetAuthorizationAsync(account, order.Authorization!, _ct);
        switch (authorization)
        {
            case { Status: not ("pending" or "valid") }:
                return OrderFailure.OfValidation(authorization.Error, _host);
            case { Status: "pending", Challenge: null }:
                return OrderFailure.OfAuthority("offers no HTTP-01 challenge");
            case { Challenge: { } http } when !_order.Placed.IsValidating:
                _order.Placed.Challenge = new() { Host = _host, Token = http.Token, Response = account.KeyAuthorization(http.Token) };
                await SaveAsync("waiting for the routers to get the challenge");
                if (await context.UntilAppliedAsync(_order.Placed.Challenge, RouterTimeout, _ct) is not [] and var missing)
                {
                    return missing is null ? OrderFailure.NoRouter : OrderFailure.OfRouters([.. missing.Select(NameOfNode)]);
                }
                if (http.IsPending)
                {
                    await RequestValidationAsync(account, order, http);
                }
                _order.Placed.IsValidating = true;
                break;
        }
        return await PollLaterAsync("validate the host", authorization.RetryAfter, mayAbandon: true);
    }

    // The previous leader's request may arrive first. Some authorities then refuse this one, without a specific type of problem.
    private async Task RequestValidationAsync(AcmeAccount account, AcmeOrder order, HttpChallenge challenge)
    {
        try
        {
            await _client.RequestValidationAsync(account, challenge, _ct);
        }
        catch (AcmeException e) when (e.Problem?.Type == "malformed")
        {
            AcmeAuthorization current = await _client.GetAuthorizationAsync(account, order.Authorization!, _ct);
            if (current.Challenge is { IsPending: true })
            {
                throw;
            }
        }
    }

    private async Task<AcmeProblem?> ErrorOfAsync(AcmeAccount account, AcmeOrder order) =>
        (order.Authorization is { } url ? (await _client.GetAuthorizationAsync(account, url, _ct)).Error : null) ?? order.Error;

    // A finalized order is not abandoned: its certificate would count against the authority's limits without being used.
    private async Task<OrderFailure?> PollLaterAsync(string work, TimeSpan? retryAfter, bool mayAbandon)
    {
        if (++_order.Placed.Polls > MaxPolls)
        {
            return OrderFailure.OfAuthority($"did not {work} in time") with { EndsOrder = mayAbandon };
        }
        _order.NextAttemptAt = (Now + OrderBackoff.PollDelay(_order.Placed.Polls, retryAfter)).ToTimestamp();
        await SaveAsync($"waiting for the authority to {work}");
        return null;
    }

    private async Task<OrderFailure?> StoreAsync(byte[] chain, string key)
    {
        PemBundle bundle;
        try
        {
            bundle = PemBundle.Parse([.. chain, .. Encoding.ASCII.GetBytes(key)]);
        }
        catch (InvalidDataException e)
        {
            return OrderFailure.OfAuthority($"sent a chain that {e.Message}");
        }
        if (!bundle.Covers(_host) || bundle.NotAfter <= Now)
        {
            return OrderFailure.OfAuthority(
                bundle.Covers(_host) ? $"sent a certificate that expired at {bundle.NotAfter:u}" : "sent a certificate for another host");
        }
        StoredSiteCertificate issued = bundle.ToStored(SiteCertificateStatus.Types.Source.Acme, session.Settings.AcmeDirectory, Now);
        await WriteAsync(tx =>
        {
            StoredCertificates.Issued.Put(tx, _host, issued);
            StoredCertificates.Orders.Remove(tx, _host);
        });
        context.Counts.AddIssued();
        SiteCertificateLog.Issued(context.Logger, _host, bundle.Issuer, bundle.Serial, bundle.NotAfter);
        return null;
    }

    private byte[] SigningRequest(string pem)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(pem);
        bool hasSubject = _host.Length <= MaxCommonNameLength;
        var request = new CertificateRequest(hasSubject ? $"CN={_host}" : "", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(PrivateAuthority.AlternativeName(_host, critical: !hasSubject));
        return request.CreateSigningRequest();
    }

    private string NameOfNode(string id) => context.Store.Read(view => view.Get<Node>(id)) is { } node ? ObjectNames.Of(node) : id;

    private async Task SaveAsync(string progress)
    {
        _order.Progress = progress;
        await WriteAsync(tx => StoredCertificates.Orders.Put(tx, _host, _order));
        _stored = _order.Clone();
    }

    private Task<ulong> WriteAsync(Action<WriteTransaction> change) => context.Store.UpdateAsync(
        tx =>
        {
            if (!Equals(StoredCertificates.Orders.Find(tx, _host), _stored))
            {
                throw new SupersededException();
            }
            change(tx);
        },
        _ct);

    private sealed class SupersededException : Exception;
}
