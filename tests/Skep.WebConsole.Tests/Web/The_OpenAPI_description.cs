using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.WebConsole.Tests.Support;

namespace Skep.WebConsole.Tests.Web;

public sealed class The_OpenAPI_description : TestConsole
{
    [Fact]
    public async Task Has_the_methods_of_users_and_every_type_that_it_refers_to()
    {
        string text = await Http.GetStringAsync("/api/v1/openapi.json");
        JsonNode document = JsonNode.Parse(text)!;
        JsonNode schemas = document["components"]!["schemas"]!;

        Assert.NotNull(document["paths"]!["/api/v1/Stacks/Deploy"]);
        Assert.Null(document["paths"]!["/api/v1/Control/ListResources"]);
        Assert.Equal("string", (string?)schemas["skep.v1.Revision"]!["properties"]!["number"]!["type"]);
        Assert.All(text.Split("#/components/schemas/").Skip(1), rest => Assert.NotNull(schemas[rest.Split('"')[0]]));
    }
}
