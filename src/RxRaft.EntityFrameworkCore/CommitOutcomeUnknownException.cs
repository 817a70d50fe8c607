namespace RxRaft.EntityFrameworkCore;

/// <summary>The commit of a fenced write was not confirmed. The database has either all of the write, or none of it.</summary>
/// <remarks>
/// A repeated write could be a duplicate. Call <see cref="Fence.ClaimAsync"/>, which waits for the end of the transaction, and then
/// read what the database has. Work that starts again after an exception does exactly that.
/// </remarks>
/// <param name="message">Names the fence and the remedy.</param>
/// <param name="innerException">The failure of the commit.</param>
public sealed class CommitOutcomeUnknownException(string message, Exception innerException) : Exception(message, innerException);
