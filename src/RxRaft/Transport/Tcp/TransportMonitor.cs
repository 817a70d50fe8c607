using System.Collections.Generic;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>Counts what the transport does, and raises a limited number of <see cref="TransportEvent"/>s. Thread-safe.</summary>
internal sealed class TransportMonitor
{
    private const int MaxEventsPerSecond = 100;

    private readonly ISubject<TransportEvent> events = Subject.Synchronize(new Subject<TransportEvent>());
    private readonly ISubject<Seq<Alarm>> alarms = Subject.Synchronize(new BehaviorSubject<Seq<Alarm>>([]));
    private readonly Lock alarmGate = new();
    private readonly long[] rejections = new long[Enum.GetValues<ConnectionRejectionReason>().Length];
    private Seq<Alarm> activeAlarms;
    private long framesSent, bytesSent, framesReceived, bytesReceived, dropped, skipped, connections, failedAttempts;
    private long currentSecond, eventsThisSecond, suppressedEvents;

    /// <summary>The events, at most 100 per second.</summary>
    public IObservable<TransportEvent> Events => events.AsObservable();

    /// <inheritdoc cref="ITransport.ForeignPeers"/>
    public ISubject<NodeId> ForeignPeers { get; } = Subject.Synchronize(new Subject<NodeId>());

    /// <inheritdoc cref="ITransport.BusyLinks"/>
    public ISubject<NodeId> BusyLinks { get; } = Subject.Synchronize(new Subject<NodeId>());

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

    public void ReportRejected(TransportEvent.Rejected rejected)
    {
        Interlocked.Increment(ref rejections[(int)rejected.Reason]);
        Report(rejected);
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

            activeAlarms = activeAlarms.Filter(alarm => alarm.Kind != kind).Concat(next).Strict();
            alarms.OnNext(activeAlarms);
        }
    }

    /// <summary>Raises an event, or only counts it if there were too many in this second.</summary>
    public void Report(TransportEvent transportEvent)
    {
        var now = Environment.TickCount64 / 1_000;
        if (Interlocked.Exchange(ref currentSecond, now) != now) Interlocked.Exchange(ref eventsThisSecond, 0);
        if (Interlocked.Increment(ref eventsThisSecond) <= MaxEventsPerSecond) Publish(transportEvent);
        else Interlocked.Increment(ref suppressedEvents);
    }

    /// <summary>Raises an event with the number of suppressed events, if there are any. Called periodically.</summary>
    public void ReportSuppressedEvents()
    {
        if (Interlocked.Exchange(ref suppressedEvents, 0) is > 0 and var count) Publish(new TransportEvent.EventsSuppressed(count));
    }

    /// <summary>Completes <see cref="Events"/>.</summary>
    public void Complete() => events.OnCompleted();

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
