using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

public sealed class EventLogLevelsTests
{
    public static TheoryData<Type> Reasons => [.. typeof(Reason).GetNestedTypes(BindingFlags.Public)
        .Where(type => type.BaseType == typeof(Reason) && type != typeof(Reason.AlarmRaised))];

    [Theory]
    [MemberData(nameof(Reasons))]
    public void Every_reason_but_an_alarm_has_a_level_below_error(Type reason) =>
        Assert.True(GetLevel(reason) is >= LogLevel.Trace and < LogLevel.Error);

    [Theory]
    [InlineData(typeof(Reason.AlarmRaised), LogLevel.Error)]
    [InlineData(typeof(Reason.SettingsWarning), LogLevel.Warning)]
    [InlineData(typeof(Reason.FollowerExcluded), LogLevel.Warning)]
    [InlineData(typeof(Reason.TransferAborted), LogLevel.Warning)]
    [InlineData(typeof(Reason.LeaderRecognised), LogLevel.Information)]
    [InlineData(typeof(Reason.ConfigurationAppended), LogLevel.Information)]
    [InlineData(typeof(Reason.SnapshotInstalled), LogLevel.Information)]
    [InlineData(typeof(Reason.PreVoteStarted), LogLevel.Debug)]
    [InlineData(typeof(Reason.VoteGranted), LogLevel.Debug)]
    [InlineData(typeof(Reason.EntriesAppended), LogLevel.Trace)]
    [InlineData(typeof(TransportEvent.Connected), LogLevel.Information)]
    [InlineData(typeof(TransportEvent.MessagesDropped), LogLevel.Warning)]
    [InlineData(typeof(TransportEvent.OperationFailed), LogLevel.Error)]
    public void Problems_are_warnings_and_events_of_single_commands_are_traces(Type reasonOrEvent, LogLevel level) =>
        Assert.Equal(level, GetLevel(reasonOrEvent));

    private static LogLevel GetLevel(Type reasonOrEvent) => RuntimeHelpers.GetUninitializedObject(reasonOrEvent) switch
    {
        Reason reason => EventLogLevels.GetLevel(reason),
        var transportEvent => EventLogLevels.GetLevel((TransportEvent)transportEvent),
    };
}
