namespace RxRaft.EntityFrameworkCore;

/// <summary>A holder with a higher token has claimed the fence. Nothing was written, and this token will never write again.</summary>
/// <param name="message">Names the fence and the token.</param>
public sealed class FencedException(string message) : Exception(message);
