using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Exceptions of listeners affect neither the node nor its clients.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class ExceptionSafeTelemetryTests
{
    private int exceptions;

    [Fact]
    public async Task Exceptions_of_a_metrics_listener_are_ignored()
    {
        await using var hosts = HostCluster.Create(1, ListNodes.Register);
        var meterFactory = hosts.GetService<IMeterFactory>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Scope == meterFactory) listener.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => Throw());
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => Throw());
        listener.Start();

        await hosts.StartFirstAndPropose();
        Assert.True(exceptions >= 6, $"only {exceptions}: expected 1 for each proposal, and at least 4 for writes");
    }

    [Fact]
    public async Task Exceptions_of_an_activity_listener_are_ignored()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo    = source => source.Name == "RxRaft",
            Sample            = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStarted   = activity => { if (activity.Parent?.OperationName == "throw at start") Throw(); },
            ActivityStopped   = activity => { if (activity.Parent?.OperationName == "throw at end") Throw(); },
            ExceptionRecorder = (Activity _, Exception _, ref TagList _) => Throw(),
        };
        ActivitySource.AddActivityListener(listener);
        await using var hosts = await HostCluster.StartNew(1, ListNodes.Register);
        var node = hosts.GetListNode();

        using (new Activity("throw at start").Start()) Assert.Equal(1, await node.ProposeAsync("a").WaitAsync(MaxWait));
        using (new Activity("throw at end").Start()) Assert.Equal(2, await node.ProposeAsync("b").WaitAsync(MaxWait));
        var failure = await Assert.ThrowsAsync<ArgumentException>(() => node.ProposeAsync(ListStateMachine.UnserializableCommand));

        Assert.Equal((ListStateMachine.UnserializableCommand, 3), (failure.InnerException!.Message, exceptions));
    }

    private void Throw()
    {
        Interlocked.Increment(ref exceptions);
        throw new InvalidOperationException("the listener is broken");
    }
}
