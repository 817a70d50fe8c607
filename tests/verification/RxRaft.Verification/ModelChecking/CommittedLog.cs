namespace RxRaft.Verification.ModelChecking;

/// <summary>All entries that any node has ever known to be committed, after <see cref="CommittedLogProperties.BaseIndex"/>.</summary>
/// <remarks>
/// The properties need this history, because nodes lose their commit index in a crash. Apart from the elected leaders, it is
/// the only history in a state.
/// </remarks>
internal sealed class CommittedLog(int id, ulong[] fingerprints, Seq<(LogEntry Entry, Term CommitTerm)> entries)
    : StateComponent(id, fingerprints)
{
    /// <summary>
    /// The entries in log order, each with the term in which it was committed. The term is 0 once all future leaders have a later term.
    /// </summary>
    public Seq<(LogEntry Entry, Term CommitTerm)> Entries => entries;
}
