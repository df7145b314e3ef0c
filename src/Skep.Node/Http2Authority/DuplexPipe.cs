using System.IO.Pipelines;

namespace Skep.Node.Http2Authority;

/// <summary>A duplex pipe made of a reader and a writer.</summary>
internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
