namespace Skep.Pipelines.Running;

/// <summary>The task must exit, because another task or another definition has replaced it.</summary>
public sealed class ReplacedException(string message) : Exception(message);
