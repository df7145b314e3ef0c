using System.Diagnostics.CodeAnalysis;

namespace Skep.Manager;

/// <summary>Receives each gRPC service of a manager with its static type, which a native binary needs to bind its methods.</summary>
public interface IServiceVisitor
{
    /// <summary>The members that ASP.NET Core's gRPC server looks up.</summary>
    const DynamicallyAccessedMemberTypes BoundMembers = DynamicallyAccessedMemberTypes.PublicConstructors
        | DynamicallyAccessedMemberTypes.PublicMethods
        | DynamicallyAccessedMemberTypes.NonPublicMethods;

    /// <summary>Receives one service.</summary>
    void Visit<[DynamicallyAccessedMembers(BoundMembers)] T>(T service)
        where T : class;
}
