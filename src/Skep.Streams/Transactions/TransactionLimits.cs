namespace Skep.Streams.Transactions;

/// <summary>The limits of transactions. <see cref="TransactionRules"/> applies some of them, so a change needs a feature level.</summary>
internal static class TransactionLimits
{
    public const int MaxIds = 100_000;

    /// <summary>For transactional ids and the groups in a transaction, as in ACLs.</summary>
    public const int MaxNameLength = 249;

    /// <summary>Of ids with a transaction in progress.</summary>
    public const int MaxActive = 10_000;

    /// <summary>Of a transaction's partition list and offsets: about 24 bytes per partition, and 40 plus the metadata per offset.</summary>
    public const int MaxStateBytes = 256 * 1024;
}
