namespace RxRaft.Hosting;

/// <summary>The directory in which a node records its inputs, together with the limits of that journal.</summary>
public sealed record RaftJournalOptions : JournalOptions
{
    /// <summary>Directory of the journal, created if missing. Nothing else may use it. Required.</summary>
    public string Directory { get; init; } = "";
}
