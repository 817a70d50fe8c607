namespace RxRaft.Samples;

/// <summary>The latest events of a simulation, and the messages of the last half second.</summary>
/// <param name="Events">The latest events, oldest first.</param>
/// <param name="EventsWithMessages">The same, with the messages of elections between them.</param>
/// <param name="SentMessages">The time and the sender of each message, oldest first.</param>
internal sealed record SimulationHistory(
    Seq<EventLine> Events, Seq<EventLine> EventsWithMessages, ElectionMessages Elections, Seq<(TimeSpan At, NodeId From)> SentMessages)
{
    private static readonly TimeSpan RateWindow = TimeSpan.FromMilliseconds(500);

    public static readonly SimulationHistory Empty = new([], [], ElectionMessages.Empty, []);

    public SimulationHistory Add(SimulationEvent simulationEvent) => simulationEvent switch
    {
        SimulationEvent.Sent sent => this with
        {
            SentMessages = SentMessages.Filter(message => message.At > sent.At - RateWindow).Strict().Add((sent.At, sent.From)),
        },
        SimulationEvent.Delivered e => AddMessage(Elections.Describe(e.At, e.From, e.To, e.Message, loss: None)),
        SimulationEvent.Lost e => AddMessage(Elections.Describe(e.At, e.From, e.To, e.Message, e.Cause)),
        _ => EventLine.Create(simulationEvent).Fold(this, (history, line) => history.AddEvent(line)),
    };

    /// <summary>Returns how many messages per second a node has sent within the last half second.</summary>
    public double GetMessageRate(NodeId node, TimeSpan now) =>
        SentMessages.Count(message => message.From == node && message.At > now - RateWindow) / RateWindow.TotalSeconds;

    private SimulationHistory AddEvent(EventLine line) =>
        this with { Events = line.AppendTo(Events), EventsWithMessages = line.AppendTo(EventsWithMessages) };

    private SimulationHistory AddMessage((ElectionMessages Next, Option<EventLine> Line) message) => message.Line.Match(
        line => this with { Elections = message.Next, EventsWithMessages = line.AppendTo(EventsWithMessages) },
        () => this);
}
