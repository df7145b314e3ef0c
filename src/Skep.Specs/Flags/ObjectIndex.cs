namespace Skep.Specs.Flags;

/// <summary>The secrets, configs or networks that flags may refer to. Users write names, and specs contain IDs.</summary>
public sealed class ObjectIndex
{
    private readonly Dictionary<string, (string Id, string Name)> _objects = [];

    /// <summary>Adds an object under its ID, its name and an optional further key, such as a prefix of the ID.</summary>
    public void Add(string id, string name, string? key = null) => _objects[id] = _objects[name] = _objects[key ?? id] = (id, name);

    /// <summary>Returns the object with this ID, name or key; null if there is none.</summary>
    public (string Id, string Name)? Find(string key) => _objects.TryGetValue(key, out (string, string) found) ? found : null;
}
