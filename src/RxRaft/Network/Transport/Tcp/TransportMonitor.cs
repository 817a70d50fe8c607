using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>The outputs of a transport: its messages, hints, counters, and a limited number of events. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The subjects hold no resource, and readers may call them after the end.")]
internal sealed class TransportMonitor(Func<MonotonicTime> getTime)
{
    private const int MaxEventsPerSecond = 100;

    private readonly ISubject<TransportEvent> events = Subject.Synchronize(new Subject<TransportEvent>());
    private readonly ISubject<Seq<Alarm>> alarms = Subject.Synchronize(new BehaviorSubject<Seq<Alarm>>([]));
    private readonly Subject<Seq<Input.Receive>> received = new();     // readers call it concurrently
    private readonly Subject<NodeId> refusals = new();
    private readonly Lock alarmGate = new();
    private readonly long[] rejections = new long[Enum.GetValues<ConnectionRejectionReason>().Length];
    private Seq<Alarm> activeAlarms;
    private long framesSent, bytesSent, framesReceived, bytesReceived, dropped, skipped, connections, failedAttempts;
    private long currentSecond, eventsThisSecond, suppressedEvents;

    /// <summary>The events, at most 100 per second.</summary>
    public IObservable<TransportEvent> Events => events.AsObservable();

    /// <inheritdoc cref="ITransport.Received"/>
    public IObservable<Seq<Input.Receive>> Received => received.AsObservable();

    /// <inheritdoc cref="ITransport.RefusedConnections"/>
    public IObservable<NodeId> Refusals => refusals.AsObservable();

    /// <inheritdoc cref="ITransport.ForeignPeers"/>
    public ISubject<NodeId> ForeignPeers { get; } = new Subject<NodeId>();

    /// <inheritdoc cref="ITransport.BusyLinks"/>
    public ISubject<NodeId> BusyLinks { get; } = new Subject<NodeId>();

    /// <inheritdoc cref="ITransport.Alarms"/>
    public IObservable<IReadOnlyList<Alarm>> Alarms => alarms.Select(IReadOnlyList<Alarm> (active) => [.. active]);

    /// <summary>The current totals.</summary>
    public TransportCounters Counters => new(
        Interlocked.Read(ref framesSent), Interlocked.Read(ref bytesSent),
        Interlocked.Read(ref framesReceived), Interlocked.Read(ref bytesReceived),
        Interlocked.Read(ref dropped), Interlocked.Read(ref skipped),
        Interlocked.Read(ref connections), Interlocked.Read(ref failedAttempts), GetRejectionCounts());

    public void CountSent(int frames, int bytes)
    {
        Interlocked.Add(ref framesSent, frames);
        Interlocked.Add(ref bytesSent, bytes);
    }

    public void CountReceived(int frames, int bytes)
    {
        Interlocked.Add(ref framesReceived, frames);
        Interlocked.Add(ref bytesReceived, bytes);
    }

    public void CountDropped(long messages) => Interlocked.Add(ref dropped, messages);

    public void CountSkipped() => Interlocked.Increment(ref skipped);

    public void CountFailedAttempt() => Interlocked.Increment(ref failedAttempts);

    public void PublishReceived(Seq<Input.Receive> messages) => received.OnNext(messages);

    public void PublishRefusal(NodeId peer)
    {
        try
        {
            refusals.OnNext(peer);
        }
        catch (Exception failure)
        {
            // An exception of an observer must not end the attempts to connect.
            Report(new TransportEvent.OperationFailed("report a refused connection", failure.Message));
        }
    }

    /// <summary>Halts the node, because a defect has left the connections in an unknown state.</summary>
    public void Halt(Exception defect)
    {
        Publish(new TransportEvent.OperationFailed("run the connections", $"{defect}"));
        try
        {
            received.OnError(defect);
        }
        catch (Exception)
        {
            // Rx throws it again for an observer without an error handler. That must not end the process.
        }
    }

    /// <summary>Reports the end of an inbound connection if the other side is to blame for it, and returns whether it is.</summary>
    public bool ReportIfRejected(EndPoint remote, Option<NodeId> peer, Exception cause)
    {
        var blamed = (cause as ConnectionRejectedException)?.Reason ?? (cause as InvalidFrameException)?.Reason;
        if (blamed is not { } reason || reason == ConnectionRejectionReason.NodeStarting) return false;

        Interlocked.Increment(ref rejections[(int)reason]);
        Report(new TransportEvent.Rejected(remote, peer, reason, cause.Message));
        return true;
    }

    public void ReportConnected(TransportEvent.Connected connected)
    {
        Interlocked.Increment(ref connections);
        Report(connected);
    }

    /// <summary>Raises an alarm, in place of another one of its kind, or ends it.</summary>
    public void SetAlarm(AlarmKind kind, Option<string> message)
    {
        lock (alarmGate)
        {
            var next = message.Map(text => new Alarm(kind, text));
            if (activeAlarms.Find(alarm => alarm.Kind == kind).IsSameAs(next)) return;

            activeAlarms = activeAlarms.Filter(alarm => alarm.Kind != kind).ConcatStrict(next);
            alarms.OnNext(activeAlarms);
        }
    }

    /// <summary>Raises an event, or only counts it if there were too many in this second.</summary>
    public void Report(TransportEvent transportEvent)
    {
        var now = (long)getTime().SinceStart.TotalSeconds;
        if (Interlocked.Exchange(ref currentSecond, now) != now) Interlocked.Exchange(ref eventsThisSecond, 0);
        if (Interlocked.Increment(ref eventsThisSecond) <= MaxEventsPerSecond) Publish(transportEvent);
        else Interlocked.Increment(ref suppressedEvents);
    }

    /// <summary>Raises an event with the number of suppressed events, if there are any. Called periodically.</summary>
    public void ReportSuppressedEvents()
    {
        if (Interlocked.Exchange(ref suppressedEvents, 0) is > 0 and var count) Publish(new TransportEvent.EventsSuppressed(count));
    }

    public void Complete()
    {
        received.OnCompleted();
        refusals.OnCompleted();
        events.OnCompleted();
    }

    /// <summary>Passes an event to the observers, also beyond the limit. An exception of an observer must not stop the transport.</summary>
    public void Publish(TransportEvent transportEvent)
    {
        try
        {
            events.OnNext(transportEvent);
        }
        catch (Exception)
        {
            Interlocked.Increment(ref suppressedEvents);
        }
    }

    private IReadOnlyDictionary<ConnectionRejectionReason, long> GetRejectionCounts()
    {
        var counts = new Dictionary<ConnectionRejectionReason, long>();
        for (var reason = 0; reason < rejections.Length; reason++)
            if (Interlocked.Read(ref rejections[reason]) is > 0 and var count)
                counts.Add((ConnectionRejectionReason)reason, count);
        return counts.ToValueDictionary();
    }
}
