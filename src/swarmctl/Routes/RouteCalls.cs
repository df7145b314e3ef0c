using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Routes;

/// <summary>The calls about routes and their certificates, which Docker's managers and those of release 0.2.0 lack.</summary>
internal static class RouteCalls
{
    private const int MaxAttempts = 10;

    public static HttpRoutes.HttpRoutesClient Routes(Session s) => new(s.Connection.Invoker);

    public static SiteCertificates.SiteCertificatesClient Certificates(Session s) => new(s.Connection.Invoker);

    /// <exception cref="UserException">The managers lack the call, or have refused it.</exception>
    public static async Task<T> ResponseAsync<T>(AsyncUnaryCall<T> call)
    {
        try
        {
            return await call;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("the managers do not support HTTP routes: one is a Docker Engine, or runs an earlier release of Skep");
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unavailable or StatusCode.Aborted))
        {
            // It may quote a certificate authority.
            throw new UserException(OneLine.Of(e.Status.Detail));
        }
    }

    /// <summary>The settings for a command that works without them: the defaults if the managers do not provide any.</summary>
    public static async Task<RoutingSettings> SettingsOrDefaultAsync(Session s, CancellationToken ct)
    {
        try
        {
            return await Routes(s).GetSettingsAsync(new(), cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied)
        {
            return new();
        }
    }

    /// <summary>Applies an idempotent change to the current settings, and again if another client's change came first.</summary>
    public static async Task ChangeSettingsAsync(Session s, Action<RoutingSettings> change, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            RoutingSettings present = await ResponseAsync(Routes(s).GetSettingsAsync(new(), cancellationToken: ct));
            RoutingSettings wanted = present.Clone();
            change(wanted);
            if (wanted.Equals(present))
            {
                return;
            }
            await CheckManagersAsync(s, wanted, ct);
            try
            {
                await ResponseAsync(Routes(s).UpdateSettingsAsync(wanted, cancellationToken: ct));
                return;
            }
            catch (RpcException e) when (attempt < MaxAttempts && (e.StatusCode is StatusCode.Aborted or StatusCode.Unavailable))
            {
                // The next read shows whether a leader that failed had made the change.
            }
        }
    }

    // A leader of an earlier release would store these settings, and ignore them.
    private static async Task CheckManagersAsync(Session s, RoutingSettings wanted, CancellationToken ct)
    {
        if (RouterLabel.UsesLaterSettings(wanted)
            && (await s.Control.ListNodesAsync(new(), cancellationToken: ct)).Nodes.FindManagerWithout(Feature.RouterSettings) is not null)
        {
            throw new UserException("this setting needs Skep 0.4 or later on all managers: upgrade them (swarmctl cluster upgrade)");
        }
    }
}
