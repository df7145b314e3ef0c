using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Skep.Manager;

namespace Skep.Node.Managers;

/// <summary>Gives a manager's gRPC services to ASP.NET Core, which takes first their instances and later their routes.</summary>
internal static class GrpcServices
{
    public static void AddServicesOf(this IServiceCollection services, ManagerParts parts) => parts.VisitServices(new Instances(services));

    public static void MapServicesOf(this IEndpointRouteBuilder routes, ManagerParts parts) => parts.VisitServices(new Routes(routes));

    private sealed class Instances(IServiceCollection services) : IServiceVisitor
    {
        public void Visit<[DynamicallyAccessedMembers(IServiceVisitor.BoundMembers)] T>(T service)
            where T : class => services.AddSingleton(service);
    }

    private sealed class Routes(IEndpointRouteBuilder routes) : IServiceVisitor
    {
        public void Visit<[DynamicallyAccessedMembers(IServiceVisitor.BoundMembers)] T>(T service)
            where T : class => routes.MapGrpcService<T>();
    }
}
