using System.Linq;

namespace RxRaft.Verification.Network;

/// <summary>Follows the feed through a client, and compares it with what the nodes have applied.</summary>
internal sealed class FeedAudit
{
    private readonly Cluster cluster;
    private readonly int step;
    private long place = -1;
    private ulong index;

    /// <param name="step">Above 1, a filter selects the multiples of it.</param>
    public FeedAudit(Cluster cluster, CounterClient client, int step = 1)
    {
        (this.cluster, this.step) = (cluster, step);
        var feed = step == 1 ? client.Remote.ObserveFeed() : client.Remote.Client.ObserveFeed(Counter.Multiples.For(new(step)));
        feed.Subscribe(OnItem, error => World.Fail("A feed does not fail", error.Message));
    }

    /// <summary>Apart from the first one.</summary>
    public int Resets { get; private set; }

    public bool IsCurrent => place >= 0 && place / step == cluster.Order.Count / step;

    private World World => cluster.World;

    private void OnItem(FeedItem<Padded> item)
    {
        if (item is FeedItem<Padded>.Reset reset)
        {
            World.Check(
                reset.State.Value >= place && reset.State.Padding == (step == 1 ? cluster.StatePadding : 0), "A reset has the state");
            World.Check(reset.Cause == (place < 0 ? ResetCause.Start : ResetCause.TooOld), "A reset has its cause");
            if (place >= 0) Resets++;
            place = reset.State.Value;
        }
        else if (item is FeedItem<Padded>.Applied { Command: Plain<Padded>(var command) } applied)
        {
            place = (place / step + 1) * step;
            World.Check(command.Value == cluster.Order.ElementAtOrDefault((int)place - 1), "A feed is in order, without a gap");
            World.Check(applied.HasResult ? ((Padded)applied.Result!).Value == place : command.Value < 0, "A feed has the results");
            World.Check(command.Value > 0 || applied.MissingResultReason?.Contains("cannot send") is true, "A loss has its reason");
            World.Check(item.Position.Index.Value > index, "Each command has its own position");
        }

        World.Check(item.Position.Index.Value >= index, "Positions never go back");
        index = item.Position.Index.Value;
    }
}
