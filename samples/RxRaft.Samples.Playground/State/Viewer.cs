namespace RxRaft.Samples.Playground;

/// <summary>One timeline on the page, with the user's position, selection and search.</summary>
public sealed class Viewer(Player player)
{
    private readonly RecentEvents recentEvents = new(player.Timeline);

    public Player Player => player;

    public Moment Moment => player.Moment;

    /// <summary>The name in the list of branches.</summary>
    public string Name { get; init; } = "";

    /// <summary>The real seconds that one second of the timeline takes.</summary>
    public int Slowdown { get; set; } = 50;

    /// <summary>The name of the selected node. At first it is the leader.</summary>
    public string? Selected
    {
        get => field ??= (Moment.FindLeader() ?? (Moment.Nodes is [var first, ..] ? first.State : null))?.Self.ToString();
        set;
    }

    /// <summary>The position of the slider while the user drags it; otherwise null.</summary>
    public int? DraggedIndex { get; private set; }

    /// <summary>Whether the position changes so often that expensive details are left out.</summary>
    public bool IsMoving => player.IsPlaying || DraggedIndex is not null;

    public string Query { get; private set; } = "";

    public EventSearch? Search { get; private set; }

    /// <summary>The last events, the latest first. They do not change while the slider moves.</summary>
    public IReadOnlyList<TimelineEvent> Events =>
        field = DraggedIndex is null || field is null ? recentEvents.GetUpTo(player.Index) : field;

    public void StartSearch(string query, int firstIndex = 0) =>
        (Query, Search) = (query, string.IsNullOrWhiteSpace(query) ? null : new EventSearch(player.Timeline, query, firstIndex));

    public void Drag(int index)
    {
        player.Pause();
        DraggedIndex = index;
        player.Seek(player.Timeline.FindQuickIndex(Math.Clamp(index, 0, player.Timeline.Count - 1)));
    }

    /// <summary>Pauses at a moment.</summary>
    public void GoTo(int index)
    {
        player.Pause();
        DraggedIndex = null;
        player.Seek(index);
    }

    /// <summary>Selects the node at which the current event happened, if any.</summary>
    public void SelectEventNode() => Selected = Moment.Event.Node?.ToString() ?? Selected;
}
