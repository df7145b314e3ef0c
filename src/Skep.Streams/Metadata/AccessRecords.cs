using Skep.Api;
using Skep.Kafka;
using Skep.Streams.Access;
using Skep.V1;
using User = Skep.Streams.Access.User;

namespace Skep.Streams.Metadata;

/// <summary>How users and ACLs are stored in the metadata, and how commands change them. It is pure.</summary>
internal static class AccessRecords
{
    /// <summary>Each denial scans all ACLs once.</summary>
    private const int MaxPermissions = 10_000;

    /// <summary>The state after a record; the same one if the record is about something else.</summary>
    public static AccessState Apply(AccessState state, StreamsRecord record) => record.RecordCase switch
    {
        StreamsRecord.RecordOneofCase.User => state with
        {
            Users = state.Users.SetItem(record.User.Name, User.From(record.User)),
        },
        StreamsRecord.RecordOneofCase.RemovedUser => state with { Users = state.Users.Remove(record.RemovedUser) },
        StreamsRecord.RecordOneofCase.Right => state with
        {
            Acls = record.Right.IsRemoved ? state.Acls.Remove(Acl.From(record.Right.Right))
                : state.Acls.Add(Acl.From(record.Right.Right)),
        },
        StreamsRecord.RecordOneofCase.IsClosed => state with { IsClosed = record.IsClosed },
        _ => state,
    };

    public static IEnumerable<StreamsRecord> Of(AccessState state) =>
    [
        .. state.Users.Values.Select(static u => new StreamsRecord { User = u.ToMessage() }),
        .. state.Acls.Select(static r => new StreamsRecord { Right = new StreamsRightChange { Right = r.ToMessage() } }),
        .. state.IsClosed ? [new StreamsRecord { IsClosed = true }] : (StreamsRecord[])[],
    ];

    public static Outcome Put(AccessState now, PutUser command, StreamsRecords changes)
    {
        V1.User user = command.User;
        if (UserNames.Validate(user.Name) is { } refusal)
        {
            return new Outcome(KafkaError.UnacceptableCredential, refusal);
        }

        bool isKnown = now.Users.ContainsKey(user.Name);
        if (command.HasIsNew && command.IsNew == isKnown)
        {
            return isKnown ? new Outcome(KafkaError.DuplicateResource, $"user '{user.Name}' already exists")
                : new Outcome(KafkaError.ResourceNotFound, $"there is no user '{user.Name}'");
        }

        if (!isKnown)
        {
            string? alike = now.Users.Keys.FirstOrDefault(u => u.Equals(user.Name, StringComparison.OrdinalIgnoreCase));
            if (alike is not null || now.Users.Count >= UserNames.MaxUsers)
            {
                return new Outcome(KafkaError.UnacceptableCredential, alike is not null
                    ? $"user '{alike}' already exists: names must differ in more than case"
                    : $"the cluster has the maximum of {UserNames.MaxUsers} users");
            }
        }

        changes.Records.Add(new StreamsRecord { User = user });
        return default;
    }

    // Another user of the same name must not get the ACLs of this one.
    public static Outcome Remove(AccessState now, string user, StreamsRecords changes)
    {
        if (!now.Users.ContainsKey(user))
        {
            return new Outcome(KafkaError.ResourceNotFound, $"there is no user '{user}'");
        }

        changes.Records.Add(new StreamsRecord { RemovedUser = user });
        foreach (Acl acl in now.Acls.Where(r => r.User == user))
        {
            changes.Records.Add(RecordOf(acl, isRemoved: true));
        }

        return default;
    }

    /// <returns>The number of ACLs that were removed, or the error.</returns>
    public static Outcome Change(
        AccessState now, ChangeStreamsRightsRequest change, StreamsRecords changes, bool allowsUnknownUsers = false)
    {
        Acl[] added = [.. change.Add.Select(Acl.From)];
        Acl[] removed = [.. change.Remove.Select(Acl.From).Where(now.Acls.Contains).Distinct()];
        if (added.Select(static r => r.Refusal).FirstOrDefault(static r => r is not null) is { } refusal)
        {
            return new Outcome(KafkaError.InvalidRequest, refusal);
        }

        if (!allowsUnknownUsers && added.FirstOrDefault(r => r.User != Acl.All && !now.Users.ContainsKey(r.User)) is { } lost)
        {
            return new Outcome(KafkaError.InvalidRequest, $"there is no user '{lost.User}': create one with swarmctl user add {lost.User}");
        }

        if (change is { HasClose: true, Close: true } && now.Acls.Count + added.Length - removed.Length == 0)
        {
            return new Outcome(
                KafkaError.InvalidRequest,
                "there are no ACLs yet, so all clients would be denied: add some with swarmctl streams allow");
        }

        if (now.Acls.Count + added.Length - removed.Length > MaxPermissions)
        {
            return new Outcome(
                KafkaError.InvalidRequest,
                $"there would be more than {MaxPermissions} ACLs: use prefixes, as in 'web-*'");
        }

        changes.Records.AddRange(removed.Select(static r => RecordOf(r, isRemoved: true)));
        changes.Records.AddRange(added.Where(r => !now.Acls.Contains(r)).Select(static r => RecordOf(r, isRemoved: false)));
        if (change.HasClose && change.Close != now.IsClosed)
        {
            changes.Records.Add(new StreamsRecord { IsClosed = change.Close });
        }

        return new Outcome(0, Number: removed.Length);
    }

    public static StreamsRecord RecordOf(Acl acl, bool isRemoved) => new()
    {
        Right = new StreamsRightChange { Right = acl.ToMessage(), IsRemoved = isRemoved },
    };
}
