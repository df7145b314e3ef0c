using System.Globalization;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>
/// Devices that a container requests from its engine, written as <c>capabilities=gpu+utility driver=nvidia count=all</c>. The scheduler
/// does not count them.
/// </summary>
/// <param name="Driver">Empty to let the engine choose by the capabilities.</param>
/// <param name="Count"><see cref="All"/> for all; 0 with <paramref name="Ids"/>.</param>
public sealed record DeviceRequest(IReadOnlyList<string> Capabilities, string Driver, long Count, IReadOnlyList<string> Ids)
{
    /// <summary>The count that stands for all devices.</summary>
    public const long All = -1;

    private const int MaxChars = 1000;
    private const string Expected = "expected capabilities=NAME[+NAME...], and optionally driver=NAME and count=NUMBER or ids=ID[+ID...]";

    /// <exception cref="NotationException">The text is not a request.</exception>
    public static DeviceRequest Parse(string text)
    {
        var request = new DeviceRequest([], "", All, []);
        foreach (string word in text.Length <= MaxChars ? text.Split(' ') : [])
        {
            request = word.Split('=', 2) switch
            {
                ["capabilities", var names] => request with { Capabilities = names.Split('+') },
                ["driver", var driver] => request with { Driver = driver },
                ["count", "all"] => request with { Count = All },
                ["count", var number] when ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ushort count) =>
                    request with { Count = count },
                ["ids", var ids] => request with { Count = 0, Ids = ids.Split('+') },
                _ => throw new NotationException(UserText.Short(text), Expected),
            };
        }
        bool isValid = request.Capabilities.Count > 0 && !request.Capabilities.Concat(request.Ids).Contains("")
            && (request.Ids.Count == 0 || request.Count == 0);
        return isValid ? request : throw new NotationException(UserText.Short(text), Expected);
    }

    /// <inheritdoc/>
    public override string ToString()
    {
        string driver = Driver.Length > 0 ? $" driver={Driver}" : "";
        string count = Count == All ? "all" : Count.ToString(CultureInfo.InvariantCulture);
        string devices = Ids.Count > 0 ? $"ids={string.Join('+', Ids)}" : $"count={count}";
        return $"capabilities={string.Join('+', Capabilities)}{driver} {devices}";
    }
}
