namespace Skep.Api;

/// <summary>The rules for users' names and passwords, which the store and streams share.</summary>
public static class UserNames
{
    /// <summary>The most users of a cluster.</summary>
    public const int MaxUsers = 100_000;

    /// <summary>The longest name.</summary>
    public const int MaxLength = 128;

    /// <summary>The longest password. Each one is hashed thousands of times.</summary>
    public const int MaxPasswordLength = 1024;

    // Kafka's name for clients that have not logged in. Its ACLs would be mistaken for a user's.
    private const string Anonymous = "ANONYMOUS";

    /// <summary>Why a name is invalid; null if it is valid.</summary>
    public static string? Validate(string name) =>
        name.Length is 0 or > MaxLength || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '@' or '+')
        || name.Equals(Anonymous, StringComparison.OrdinalIgnoreCase)
            ? $"invalid user name '{name}': expected 1 to {MaxLength} ASCII letters, digits or . _ - @ +"
            : null;
}
