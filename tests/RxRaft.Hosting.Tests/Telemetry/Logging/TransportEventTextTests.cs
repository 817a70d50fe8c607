using System.Linq;
using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

public sealed class TransportEventTextTests
{
    public static TheoryData<Type> Events => [.. typeof(TransportEvent).GetNestedTypes(BindingFlags.Public)
        .Where(type => type.BaseType == typeof(TransportEvent))];

    [Theory]
    [MemberData(nameof(Events))]
    public void Every_transport_event_has_its_own_text_and_at_least_the_level_Information(Type type)
    {
        var transportEvent = (TransportEvent)RuntimeHelpers.GetUninitializedObject(type);

        Assert.DoesNotContain("{", new TransportEventText(transportEvent).ToString(), StringComparison.Ordinal);
        Assert.True(EventLogLevels.GetLevel(transportEvent) >= LogLevel.Information);
    }

    [Fact]
    public void Rejected_connection_is_described_with_address_node_and_reason() => Assert.Equal(
        "Connection from 127.0.0.1:7 as S9 rejected, UnknownNode: S9 is not a peer of S1",
        $"{new TransportEventText(new TransportEvent.Rejected(
            new IPEndPoint(IPAddress.Loopback, 7), new NodeId(9), ConnectionRejectionReason.UnknownNode, "S9 is not a peer of S1"))}");
}
