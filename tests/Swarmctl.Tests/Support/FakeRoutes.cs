using Grpc.Core;
using Skep.V1;

namespace Swarmctl.Tests.Support;

public sealed class FakeRoutes : HttpRoutes.HttpRoutesBase
{
    /// <summary>The status of every call; OK for a manager that has them.</summary>
    public StatusCode Refusal { get; set; } = StatusCode.Unimplemented;

    public RoutingSettings Settings { get; set; } = new();

    /// <summary>Another client's change, which comes just before the next update.</summary>
    public Action<RoutingSettings>? Rival { get; set; }

    public ListRoutesResponse Rows { get; } = new();

    public ExplainRouteResponse Explanation { get; set; } = new();

    public string? Explained { get; private set; }

    public override Task<ListRoutesResponse> List(ListRoutesRequest request, ServerCallContext context) => Respond(Rows);

    public override Task<ExplainRouteResponse> Explain(ExplainRouteRequest request, ServerCallContext context)
    {
        Explained = request.Host;
        return Respond(Explanation);
    }

    public override Task<RoutingSettings> GetSettings(GetRoutingSettingsRequest request, ServerCallContext context) => Respond(Settings);

    public override Task<RoutingSettings> UpdateSettings(RoutingSettings request, ServerCallContext context)
    {
        if (Rival is { } change)
        {
            change(Settings);
            (Rival, Settings.Version) = (null, Settings.Version + 1);
        }
        return request.Version == Settings.Version
            ? Respond(Settings = new(request) { Version = request.Version + 1 })
            : throw new RpcException(new(StatusCode.Aborted, "the routing settings have changed"));
    }

    private Task<T> Respond<T>(T response) =>
        Refusal == StatusCode.OK ? Task.FromResult(response) : throw new RpcException(new(Refusal, "refused"));
}

public sealed class FakeSiteCertificates : SiteCertificates.SiteCertificatesBase
{
    public const string Pem = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

    /// <summary>Why renewals are refused; null if they are not.</summary>
    public string? Refusal { get; set; }

    public override Task<SiteCertificateStatus> Renew(RenewSiteCertificateRequest request, ServerCallContext context) => Refusal is null
        ? Task.FromResult(new SiteCertificateStatus { Host = request.Host, Progress = "ordering" })
        : throw new RpcException(new(StatusCode.FailedPrecondition, Refusal));

    public override Task<PrivateCa> GetPrivateCa(GetPrivateCaRequest request, ServerCallContext context) =>
        Task.FromResult(new PrivateCa { Certificate = Pem });
}
