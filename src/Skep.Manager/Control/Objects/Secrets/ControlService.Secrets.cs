using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration.Updates;
using Skep.Specs;
using Skep.Specs.Validation;
using Skep.Store;
using Version = Docker.Swarmkit.V1.Version;

namespace Skep.Manager.Control;

// Secrets and configs. They differ only in that a response never contains the data of a secret.
public sealed partial class ControlService
{
    public override Task<GetSecretResponse> GetSecret(GetSecretRequest request, ServerCallContext context) =>
        Task.FromResult(new GetSecretResponse { Secret = ClientView.Of(GetFile<Secret>(request.SecretId)) });

    public override Task<GetConfigResponse> GetConfig(GetConfigRequest request, ServerCallContext context) =>
        Task.FromResult(new GetConfigResponse { Config = GetFile<Config>(request.ConfigId) });

    public override Task<ListSecretsResponse> ListSecrets(ListSecretsRequest request, ServerCallContext context)
    {
        ListSecretsRequest.Types.Filters f = request.Filters ?? new();
        List<Secret> found = List<Secret>(
            s => !s.Internal && Matching.AnyName(s.Id, s.Spec?.Annotations, f.Names, f.NamePrefixes, f.IdPrefixes, f.Labels));
        return Task.FromResult(new ListSecretsResponse { Secrets = { found.Select(ClientView.Of) } });
    }

    public override Task<ListConfigsResponse> ListConfigs(ListConfigsRequest request, ServerCallContext context)
    {
        ListConfigsRequest.Types.Filters f = request.Filters ?? new();
        List<Config> found = List<Config>(
            c => Matching.AnyName(c.Id, c.Spec?.Annotations, f.Names, f.NamePrefixes, f.IdPrefixes, f.Labels));
        return Task.FromResult(new ListConfigsResponse { Configs = { found } });
    }

    public override async Task<CreateSecretResponse> CreateSecret(CreateSecretRequest request, ServerCallContext context)
    {
        Secret secret = await AdmitAsync(FileRules.Check(request.Spec), a => a.CreateSecret(request.Spec, Ids.New()), context);
        LogChange("secret", secret.Spec.Annotations.Name, secret.Id, "created");
        return new() { Secret = ClientView.Of(secret) };
    }

    public override async Task<CreateConfigResponse> CreateConfig(CreateConfigRequest request, ServerCallContext context)
    {
        Config config = await AdmitAsync(FileRules.Check(request.Spec), a => a.CreateConfig(request.Spec, Ids.New()), context);
        LogChange("config", config.Spec.Annotations.Name, config.Id, "created");
        return new() { Config = config };
    }

    public override async Task<UpdateSecretResponse> UpdateSecret(UpdateSecretRequest request, ServerCallContext context) =>
        new() { Secret = ClientView.Of(await RelabelFileAsync<Secret>(request.SecretId, request.SecretVersion, request.Spec, context)) };

    public override async Task<UpdateConfigResponse> UpdateConfig(UpdateConfigRequest request, ServerCallContext context) =>
        new() { Config = await RelabelFileAsync<Config>(request.ConfigId, request.ConfigVersion, request.Spec, context) };

    public override async Task<RemoveSecretResponse> RemoveSecret(RemoveSecretRequest request, ServerCallContext context)
    {
        await RemoveFileAsync<Secret>(request.SecretId, ResourceType.Secret, context);
        return new();
    }

    public override async Task<RemoveConfigResponse> RemoveConfig(RemoveConfigRequest request, ServerCallContext context)
    {
        await RemoveFileAsync<Config>(request.ConfigId, ResourceType.Config, context);
        return new();
    }

    private static string KindOf<T>() => typeof(T) == typeof(Secret) ? "secret" : "config";

    private static string FileId<T>(string id) => id.Length > 0 ? id : throw Refusal.Invalid($"{KindOf<T>()} ID must be provided");

    private static (Annotations? Annotations, ByteString Data) ContentOf(object file) => file switch
    {
        Secret secret => ContentOf(secret.Spec),
        Config config => ContentOf(config.Spec),
        SecretSpec spec => (spec.Annotations, spec.Data),
        _ => (((ConfigSpec)file).Annotations, ((ConfigSpec)file).Data),
    };

    private T GetFile<T>(string id)
        where T : class, IStoreObject =>
        _store.Read(view => view.Get<T>(FileId<T>(id))) ?? throw Refusal.NotFound($"{KindOf<T>()} {id} not found");

    private async Task<T> RelabelFileAsync<T>(string id, Version? version, IMessage? spec, ServerCallContext context)
        where T : class, IStoreObject
    {
        if (id.Length == 0 || version is null || spec is null)
        {
            throw Refusal.Invalid();
        }
        (Annotations? wanted, ByteString wantedData) = ContentOf(spec);
        T? file = null;
        await WriteAsync(
            tx =>
            {
                file = ToChange(tx.Get<T>(id) ?? throw Refusal.NotFound($"{KindOf<T>()} {id} not found"), version);
                (Annotations? stored, ByteString data) = ContentOf(file);
                if (wanted is null || wanted.Name != stored?.Name
                    || (!wantedData.IsEmpty && !CryptographicOperations.FixedTimeEquals(wantedData.Span, data.Span)))
                {
                    throw Refusal.Invalid("only updates to Labels are allowed");
                }
                var errors = new SpecErrors();
                StackAdmission.Check<T>(tx, Principal.Of(context), wanted, stored, errors);
                errors.ThrowFirst();
                stored.Labels.Clear();
                stored.Labels.Add(wanted.Labels);
                tx.Update(file);
            },
            context);
        string kind = KindOf<T>();
        LogChange(kind, wanted!.Name, id, "updated");
        return file!;
    }

    // The specs with which tasks may start. Beside canaries, and during a paused update, slots restart with their earlier one.
    private static IEnumerable<TaskSpec?> TaskSpecsOf(IStoreView view, Service service)
    {
        if (service.UpdateStatus?.State != UpdateStatus.Types.UpdateState.Paused)
        {
            return [service.Spec?.Task];
        }
        return Canaries.HoldsBack(Canaries.Stored.Find(view, service.Id), service)
            ? [service.Spec.Task, service.PreviousSpec.Task]
            : view.TasksByService(service.Id).Where(static task => task.DesiredState <= TaskState.Running)
                .Select(static task => task.Spec).Prepend(service.Spec.Task);
    }

    private async Task RemoveFileAsync<T>(string id, ResourceType type, ServerCallContext context)
        where T : class, IStoreObject, new()
    {
        await WriteAsync(
            tx =>
            {
                T file = tx.Get<T>(FileId<T>(id)) ?? throw Refusal.NotFound($"could not find {KindOf<T>()} {id}");
                string? secret = (file as Secret)?.Spec?.Annotations?.Name;
                List<string> users = [.. tx.List<Service>()
                    .Where(s => TaskSpecsOf(tx, s).Any(spec => SpecReferences.IdsOf(spec, type).Contains(id))
                        || SpecReferences.HasCertificate(s.Spec, secret))
                    .Select(static s => s.Spec.Annotations.Name).Order(StringComparer.Ordinal)];
                if (users.Count > 0)
                {
                    throw Refusal.Invalid(
                        $"{KindOf<T>()} '{ContentOf(file).Annotations?.Name}' is in use by the following "
                        + $"{(users.Count == 1 ? "service" : "services")}: {string.Join(", ", users)}");
                }
                if (SharedKinds.Routing.All(tx).Any(settings => settings.Value.AcmeDns?.SecretId == file.Id))
                {
                    throw Refusal.Invalid($"secret '{secret}' is in use for validation by DNS: set another with --acme-dns-secret first");
                }
                tx.Remove<T>(id);
            },
            context);
        string kind = KindOf<T>();
        LogChange(kind, id, id, "removed");
    }
}
