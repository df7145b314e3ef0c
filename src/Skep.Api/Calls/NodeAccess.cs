namespace Skep.Api.Calls;

/// <summary>Which certificates may call a method.</summary>
public enum NodeAccess
{
    /// <summary>None, because the method is unknown.</summary>
    Nobody,

    /// <summary>Managers of this cluster.</summary>
    Managers,

    /// <summary>Workers and managers of this cluster.</summary>
    Nodes,

    /// <summary>Any caller, with or without a certificate.</summary>
    Anybody,
}
