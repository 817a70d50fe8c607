using System.IO;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>Waits for files that another program has open, such as a virus scanner. Windows refuses most operations meanwhile.</summary>
/// <remarks>A refused operation has changed nothing. So it can be repeated, unlike a write or an fsync.</remarks>
internal static class FileSharing
{
    /// <summary>ERROR_SHARING_VIOLATION as an HRESULT.</summary>
    public const int Violation = unchecked((int)0x80070020);

    private const int LockViolation = unchecked((int)0x80070021);

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10), RetryBackoff = TimeSpan.FromMilliseconds(25);

    /// <summary>Whether an error means that a file is in use.</summary>
    public static bool IsViolation(Exception failure) => failure is IOException { HResult: Violation or LockViolation };

    /// <summary>Opens a file, and blocks for up to 10 s while it is in use.</summary>
    /// <param name="sleep">Replaces the real backoff between two attempts.</param>
    public static T RetryOpen<T>(Func<T> open, Action<TimeSpan>? sleep = null) => Retry(open, IsViolation, sleep);

    /// <summary>Renames or deletes a file, and blocks for up to 10 s while it is in use.</summary>
    /// <param name="sleep">Replaces the real backoff between two attempts.</param>
    public static void RetryChange(Action change, Action<TimeSpan>? sleep = null) => Retry(fun(change), MayBeInUse, sleep);

    /// <summary>Windows reports "access denied" for replacing an open file, and for deleting one that is mapped into memory.</summary>
    private static bool MayBeInUse(Exception failure) =>
        IsViolation(failure) || (OperatingSystem.IsWindows() && failure is UnauthorizedAccessException);

    private static T Retry<T>(Func<T> operation, Func<Exception, bool> isTemporary, Action<TimeSpan>? sleep)
    {
        sleep ??= Thread.Sleep;
        for (var waited = TimeSpan.Zero; ; waited += RetryBackoff)
        {
            try
            {
                return operation();
            }
            catch (Exception failure) when (waited < MaxWait && isTemporary(failure))
            {
                sleep(RetryBackoff);
            }
        }
    }
}
