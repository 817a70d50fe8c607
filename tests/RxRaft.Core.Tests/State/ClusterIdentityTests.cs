using System.Collections.Generic;
using System.Text.Json;

namespace RxRaft.Tests;

public sealed class ClusterIdentityTests
{
    [Fact]
    public void Identity_is_text_in_JSON_as_a_key_and_as_a_value()
    {
        const string Json = """{"00000000000000ff":"none"}""";
        var identities = new Dictionary<ClusterIdentity, ClusterIdentity> { [new(255)] = ClusterIdentity.None };

        Assert.Equal(Json, JsonSerializer.Serialize(identities));
        Assert.Equal(identities, JsonSerializer.Deserialize<Dictionary<ClusterIdentity, ClusterIdentity>>(Json));
    }
}
