namespace Skep.Jute;

/// <summary>The types of requests, equal to ZooKeeper's ZooDefs.OpCode.</summary>
public enum OpCode
{
    /// <summary>
    /// An event from the server. As the type of a result in a multi's response, <see cref="Error"/> stands for a failure.
    /// </summary>
    Notification = 0,
    Create = 1,
    Delete = 2,
    Exists = 3,
    GetData = 4,
    SetData = 5,
    GetAcl = 6,
    SetAcl = 7,
    GetChildren = 8,
    Sync = 9,
    Ping = 11,
    GetChildren2 = 12,
    Check = 13,
    Multi = 14,
    Create2 = 15,
    Reconfig = 16,
    CheckWatches = 17,
    RemoveWatches = 18,
    CreateContainer = 19,
    DeleteContainer = 20,
    CreateTtl = 21,
    MultiRead = 22,
    Auth = 100,
    SetWatches = 101,
    Sasl = 102,
    GetEphemerals = 103,
    GetAllChildrenNumber = 104,
    SetWatches2 = 105,
    AddWatch = 106,
    WhoAmI = 107,

    /// <summary>Skep's own request: it raises the number for the next sequential child of a znode. ZooKeeper does not support it.</summary>
    RaiseSequence = 1001,
    CreateSession = -10,
    CloseSession = -11,
    Error = -1,
}
