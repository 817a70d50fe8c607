namespace RxRaft.Components;

/// <summary>An item in an <see cref="EventList"/>.</summary>
/// <param name="Id">Unique in the list, and the same in every rendering.</param>
/// <param name="Time">The time, as it is to be shown.</param>
/// <param name="Node">The name of the node, or an empty text.</param>
/// <param name="Text">What happened and why. Line breaks are kept.</param>
[Experimental("RXRAFT003")]
public sealed record EventView(long Id, string Time, string Node, string Text)
{
    /// <summary>Whether it stands out, like an election or a fault.</summary>
    public bool IsImportant { get; init; }
}
