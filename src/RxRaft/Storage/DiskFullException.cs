using System.ComponentModel;
using System.IO;

namespace RxRaft.Storage;

/// <summary>A new file did not fit on the disk, and has been deleted. The storage remains usable.</summary>
/// <param name="message">What did not fit, and where.</param>
/// <param name="cause">The error of the operating system, if there was one.</param>
/// <remarks>See <see cref="IStorage.DiskSpace"/> for the operations that may fail with it.</remarks>
[Experimental("RXRAFT001")]
public sealed class DiskFullException(string message, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>Whether an error of the operating system means that the disk is full, or that a quota is reached.</summary>
    internal static bool IsCause(IOException exception)
    {
        var error = (exception.InnerException as Win32Exception)?.NativeErrorCode ?? exception.HResult;
        return error == 28                                              // ENOSPC
            || error == (OperatingSystem.IsLinux() ? 122 : 69)          // EDQUOT
            || unchecked((uint)error) is 0x80070070 or 0x80070027;      // ERROR_DISK_FULL, ERROR_HANDLE_DISK_FULL
    }
}
