using System.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Skep.Access.Admission;

namespace Skep.Node.Services;

/// <summary>A manager's gRPC services. To ASP.NET Core they are one service, for the reason in <see cref="UntypedBinder"/>.</summary>
internal sealed class GrpcServices(IServiceCollection container) : IServiceMethodProvider<GrpcServices>
{
    private readonly List<object> _services = [];

    /// <param name="services">Instances of classes that derive from a generated base class.</param>
    public void Add(params IEnumerable<object> services) => _services.AddRange(services);

    /// <summary>Runs an interceptor before the handlers of all services.</summary>
    public void Intercept(CallInterceptor interceptor) =>
        container.AddSingleton(interceptor).AddGrpc(static grpc => grpc.Interceptors.Add<CallInterceptor>());

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GrpcServices> context)
    {
        var binder = new UntypedBinder(context);
        foreach (object service in _services)
        {
            FindBindMethod(service.GetType()).Invoke(null, [binder, service]);
        }
    }

    // The generated base class names it in an attribute.
    private static MethodInfo FindBindMethod(Type service)
    {
        for (Type? type = service; type is not null; type = type.BaseType)
        {
            if (type.GetCustomAttribute<BindServiceMethodAttribute>(inherit: false) is { } bind)
            {
                return bind.BindType.GetMethod(bind.BindMethodName, [typeof(ServiceBinderBase), type])!;
            }
        }
        throw new ArgumentException($"{service} is no gRPC service: expected a class that derives from a generated one", nameof(service));
    }
}
