using Grpc.Core;

namespace Skep.Api;

/// <summary>The fields <c>search</c>, <c>offset</c> and <c>limit</c> of a request for a list.</summary>
public sealed class Paging
{
    /// <summary>The page size if the request has no limit.</summary>
    public const int DefaultLimit = 50;

    /// <summary>The maximum page size.</summary>
    public const int MaxLimit = 500;

    /// <summary>The maximum length of a search.</summary>
    public const int MaxSearchLength = 256;

    private readonly string[] _words;
    private readonly int _offset;
    private readonly int _limit;

    /// <summary>Checks the fields of a request.</summary>
    /// <exception cref="RpcException">The limit is too high, or the search too long.</exception>
    public Paging(string search, uint offset, uint limit)
    {
        if (limit > MaxLimit)
        {
            throw Invalid($"limit is {limit}, but a page has at most {MaxLimit} rows; request further pages with offset");
        }
        if (search.Length > MaxSearchLength)
        {
            throw Invalid($"search has {search.Length} characters; at most {MaxSearchLength} are allowed");
        }
        _words = search.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        _offset = (int)Math.Min(offset, int.MaxValue - MaxLimit);
        _limit = limit == 0 ? DefaultLimit : (int)limit;
    }

    /// <summary>Whether there is no search, so that a row's texts need not be built.</summary>
    public bool MatchesAll => _words.Length == 0;

    /// <summary>Whether each word of the search occurs in one of a row's texts, in any case.</summary>
    public bool Matches(params ReadOnlySpan<string?> texts)
    {
        foreach (string word in _words)
        {
            if (!Occurs(word, texts))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>The rows of the page. Given the result of <c>OrderBy</c>, it sorts only as far as the page needs.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> sorted) => sorted.Skip(_offset).Take(_limit);

    private static bool Occurs(string word, ReadOnlySpan<string?> texts)
    {
        foreach (string? text in texts)
        {
            if (text?.Contains(word, StringComparison.OrdinalIgnoreCase) == true)
            {
                return true;
            }
        }
        return false;
    }

    private static RpcException Invalid(string words) => new(new Status(StatusCode.InvalidArgument, words));
}
