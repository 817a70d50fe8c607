namespace RxRaft.AspNetCore;

/// <summary>Where the change feed of a browser begins.</summary>
/// <param name="Position">The position of the last event that the browser has; null if it has none.</param>
/// <param name="Skips">Whether it needs a later reset, because the next event cannot be created.</param>
internal readonly record struct FeedStart(FeedPosition? Position, bool Skips = false)
{
    /// <summary>The position after which the change feed continues; null if it begins with a reset.</summary>
    public FeedPosition? After => Skips ? null : Position;
}
