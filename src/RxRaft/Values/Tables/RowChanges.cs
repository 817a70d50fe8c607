namespace RxRaft;

/// <summary>The difference between two versions of a table. No key is in two of its parts.</summary>
public sealed record RowChanges<TKey, TRow> where TKey : notnull
{
    /// <summary>The rows whose keys are new.</summary>
    public Table<TKey, TRow> Added { get; init; } = [];

    /// <summary>The rows that have changed, as they are now.</summary>
    public Table<TKey, TRow> Updated { get; init; } = [];

    /// <summary>The rows whose keys are gone, as they were.</summary>
    public Table<TKey, TRow> Removed { get; init; } = [];

    /// <summary>Whether it begins a subscription. <see cref="Added"/> then has all rows, so forget those that you had before.</summary>
    public bool IsReset { get; init; }
}
