namespace Skep.Router.Monitoring;

/// <summary>Why a connection or request did not reach a task. In snake case, it is the metric's tag <c>reason</c>.</summary>
internal enum Refusal
{
    NoRoute,
    BadRequest,
    AmbiguousPath,
    HeadersTooLarge,
    SlowRequest,
    TlsHandshake,
    ConnectionLimit,
    IdleEvicted,
    RequestLimit,
    HoldLimit,
    NoTask,
    PasswordChecks,
    AddressNotAllowed,
    RateLimit,
    ProxyProtocol,
    PatternLimit,
}
