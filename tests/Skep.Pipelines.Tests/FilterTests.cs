using Skep.Pipelines.Records;

namespace Skep.Pipelines.Tests;

public sealed class FilterTests
{
    private const string Record = """
        {"status":503,"path":"/shop/cart","ms":12.5,"agent":"Mozilla Firefox","user":{"id":"Zo\u00eb"},"ok":false,
         "long":1234567890123456789,"hash":"0e12","none":null,"tags":["new"]}
        """;

    [Theory]
    [InlineData("status >= 500", true)]
    [InlineData("status>=504", false)]
    [InlineData("status = 503", true)]
    [InlineData("status = 503.0", true)]
    [InlineData("status != 503", false)]
    [InlineData("ms < 13 and ms > 12", true)]
    [InlineData("status >= 500 and path starts with /shop", true)]
    [InlineData("status >= 500 AND path Starts With /admin", false)]
    [InlineData("path ends with cart", true)]
    [InlineData("agent contains Mozilla Firefox and ok = false", true)]
    [InlineData("agent = \"Mozilla Firefox\" and status > 1", true)]
    [InlineData("user.id = Zoë", true)]
    [InlineData("path > 3", false)]
    [InlineData("path = “/shop/cart”", true)]
    [InlineData("path != „/admin“ and status > 1", true)]
    [InlineData(".user.id = Zoë", true)]
    [InlineData("agent != \"this or that\"", true)]
    [InlineData("long = 1234567890123456789", true)]
    [InlineData("long = 1234567890123456788", false)]
    [InlineData("hash = 0e34", false)]
    [InlineData("tags[0] = new and $.user.id = Zoë", true)]
    [InlineData("none = null and absent = NULL and user.absent = null", true)]
    [InlineData("user.id = null", false)]
    [InlineData("user.id != null and user != null and tags != null", true)]
    [InlineData("none != null", false)]
    [InlineData("absent != null", false)]
    [InlineData("ok = False", true)]
    [InlineData("status = 500, 503 and ms > 1", true)]
    [InlineData("status = 500, 502", false)]
    [InlineData("status != 500, 503", false)]
    [InlineData("status != 500, 502", true)]
    [InlineData("path starts with \"/admin\", \"/shop\" and ms > 1", true)]
    [InlineData("status = 500 or status = 503", true)]
    [InlineData("absent = 1 OR path = '/shop/cart'", true)]
    [InlineData("absent = 1 or ms > 20", false)]
    [InlineData("status = 503 or ms > 20 and ok = true", true)]
    [InlineData("(status = 503 or ms > 20) and ok = true", false)]
    [InlineData("ok = false and(ms > 20 or(path contains cart))", true)]
    [InlineData("((agent != Mozilla (X11)) and (status = 500, 503))", true)]
    [InlineData("status in (500,503) and agent IN ['a, b', Mozilla Firefox]", true)]
    [InlineData("(status not in (500, 503))", false)]
    [InlineData("absent in (1, null)", true)]
    [InlineData("agent != Portland OR and path != :) and (none) = null", true)]
    public void Take_the_records_that_match(string filter, bool isTaken)
    {
        Assert.Equal(JsonSearch.Found, RecordFilter.Parse(filter).Check(Text.Bytes(Record), out bool taken));
        Assert.Equal(isTaken, taken);
    }

    [Theory]
    [InlineData("size > 1", Record, JsonSearch.Missing)]
    [InlineData("status > 1", "GET /index.html", JsonSearch.NotJson)]
    [InlineData("status > 1", """{"path":"/sho""", JsonSearch.NotJson)]
    public void Say_what_a_record_lacks(string filter, string record, JsonSearch search)
    {
        Assert.Equal(search, RecordFilter.Parse(filter).Check(Text.Bytes(record), out bool taken));
        Assert.False(taken);
    }

    [Theory]
    [InlineData("status")]
    [InlineData("status is 500")]
    [InlineData("= 500")]
    [InlineData("status = ")]
    [InlineData("status = 500 and")]
    [InlineData("path = \"/shop")]
    [InlineData("path = \"/shop\" or")]
    [InlineData("status = 500 or 404")]
    [InlineData("status = 500 or status = 404)")]
    [InlineData("status in ()")]
    [InlineData("status in (500, 502")]
    [InlineData("status in 500")]
    [InlineData("()")]
    [InlineData("method = GET && status = 500")]
    [InlineData("method = GET || status = 500")]
    [InlineData("status => 500")]
    [InlineData("path =~ shop")]
    [InlineData("user..id = 1")]
    [InlineData("status > 500, 502")]
    [InlineData("method = \"GET\", POST")]
    public void Are_refused_where_a_part_is_missing(string filter) =>
        Assert.Throws<FormatException>(() => RecordFilter.Parse(filter));
}
