namespace RxRaft.EntityFrameworkCore;

/// <summary>The commit of a fenced write or a claim was not confirmed. The database keeps either all of it, or none of it.</summary>
/// <remarks>
/// Either the answer of the database was lost, or no synchronous standby has confirmed the commit, so that a failover may lose it.
/// A repeated write could be a duplicate. Call <see cref="Fence.ClaimAsync"/>, which waits for the end of the transaction, and then
/// read what the database has. Work that restarts after an exception, and begins with a claim, already takes these steps.
/// </remarks>
/// <param name="message">Names the fence and the remedy.</param>
/// <param name="innerException">The failure of the commit; null if the database has only sent a warning.</param>
public sealed class CommitOutcomeUnknownException(string message, Exception? innerException) : Exception(message, innerException);
