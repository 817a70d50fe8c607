using System.ComponentModel;
using System.IO;
using System.Reactive.Disposables;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace RxRaft.Storage;

/// <summary>Unix system calls that .NET does not provide.</summary>
internal static class Libc
{
    private const int FullFsyncCommand = 51;                // F_FULLFSYNC
    private const int InterruptedError = 4;                 // EINTR: a signal interrupted the call, which can be repeated

    private static readonly bool IsLinux = OperatingSystem.IsLinux();
    private static readonly bool IsMacOS = OperatingSystem.IsMacOS();

    /// <summary>The number of the system call <c>statx</c> of Linux. Older versions of musl have no function for it.</summary>
    private static readonly int? StatxNumber = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 332,
        Architecture.Arm64 or Architecture.RiscV64 or Architecture.LoongArch64 => 291,
        Architecture.Arm => 397,
        _ => null,
    };

    /// <summary>EWOULDBLOCK: the error of locking a file that is already locked.</summary>
    public static readonly int WouldBlockError = IsLinux ? 11 : 35;

    /// <summary>Makes the written bytes of a file durable, and its length.</summary>
    /// <param name="file">An open file or directory.</param>
    /// <param name="path">For the message of an error.</param>
    /// <param name="isDataOnly">
    /// Whether a crash may lose its times and its owner. Then Linux need not commit the journal of the file system for an overwrite.
    /// </param>
    /// <remarks><c>RandomAccess.FlushToDisk</c> has no option to flush only the data.</remarks>
    /// <exception cref="IOException">The bytes may not be durable.</exception>
    public static void Sync(SafeFileHandle file, string path, bool isDataOnly = false)
    {
        while (SyncOnce() < 0)
            if (Marshal.GetLastPInvokeError() != InterruptedError) throw CreateException("fsync", path);

        int SyncOnce()
        {
            if (!IsMacOS) return IsLinux && isDataOnly ? Fdatasync(file) : Fsync(file);

            var result = Fcntl(file, FullFsyncCommand);     // fsync alone may leave the bytes in the memory of the drive
            return result < 0 && IsUnsupportedOnMacOS(Marshal.GetLastPInvokeError()) ? Fsync(file) : result;
        }
    }

    /// <summary>Whether an error means that a file system, such as a network share, has no <c>F_FULLFSYNC</c>.</summary>
    /// <remarks>After any other error, an fsync could succeed although the bytes are lost.</remarks>
    public static bool IsUnsupportedOnMacOS(int error) => error is 22 or 25 or 45 or 102;       // EINVAL, ENOTTY, ENOTSUP, EOPNOTSUPP

    /// <summary>Makes the names in a directory durable. Without this, a new file can lose its name in a crash.</summary>
    /// <exception cref="IOException">The names may not be durable.</exception>
    public static void SyncDirectory(string path)
    {
        using var directory = OpenDirectory(path);
        Sync(directory, path);
    }

    /// <summary>
    /// Locks a directory until disposed, if its file system supports that; null if the directory is already locked.
    /// </summary>
    public static IDisposable? TryLockDirectory(string path, bool isShared = false)
    {
        const int Shared = 1, Exclusive = 2, NonBlocking = 4, Unlock = 8;   // LOCK_SH, LOCK_EX, LOCK_NB, LOCK_UN
        var directory = OpenDirectory(path);
        if (Flock(directory, (isShared ? Shared : Exclusive) | NonBlocking) >= 0 || Marshal.GetLastPInvokeError() != WouldBlockError)
            return Disposable.Create(() =>
            {
                _ = Flock(directory, Unlock);       // closing is not enough: a child process that is starting may have it open, too
                directory.Dispose();
            });

        directory.Dispose();
        return null;
    }

    /// <summary>Returns the owner of a file or directory; null if it is missing, or <c>statx</c> cannot be called.</summary>
    /// <remarks>Unlike that of <c>stat</c>, the result of <c>statx</c> has the same layout on all processors.</remarks>
    public static (uint User, uint Group)? FindOwner(string path)
    {
        const int CurrentDirectory = -100, UserAndGroup = 0x18;             // AT_FDCWD, STATX_UID | STATX_GID
        if (!IsLinux || StatxNumber is not { } number) return null;

        var result = new uint[64];
        return Statx(number, CurrentDirectory, Encoding.UTF8.GetBytes(path + "\0"), flags: 0, UserAndGroup, result) == 0
            ? (result[5], result[6]) : null;                                // stx_uid, stx_gid
    }

    /// <summary>Changes the owner of a file. A failure is ignored, because some file systems have one fixed owner.</summary>
    public static void TrySetOwner(SafeFileHandle file, (uint User, uint Group) owner) => _ = Fchown(file, owner.User, owner.Group);

    /// <summary>Removes a file from the page cache, on 64-bit Linux. Pages that are not durable yet stay.</summary>
    public static void TryDropCache(SafeFileHandle file)
    {
        const int DontNeed = 4;                                             // POSIX_FADV_DONTNEED
        if (IsLinux && Environment.Is64BitProcess) _ = Fadvise(file, offset: 0, length: 0, DontNeed);     // 0 means all
    }

    private static SafeFileHandle OpenDirectory(string path)
    {
        var closeOnExec = IsLinux ? 0x80000 : 0x1000000;                    // O_CLOEXEC; O_RDONLY is 0 on all systems
        var directory   = Open(Encoding.UTF8.GetBytes(path + "\0"), closeOnExec);
        return directory >= 0 ? new SafeFileHandle(directory, ownsHandle: true) : throw CreateException("open", path);
    }

    private static IOException CreateException(string call, string path)
    {
        var cause = new Win32Exception(Marshal.GetLastPInvokeError());
        return new IOException($"{call} of {path} failed: {cause.Message}", cause);
    }

    // open and fcntl get only their fixed arguments: macOS on Arm expects further ones on the stack, where .NET does not put them.
    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Fsync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int Fdatasync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static extern int Fcntl(SafeFileHandle file, int command);

    [DllImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static extern int Flock(SafeFileHandle file, int operation);

    [DllImport("libc", EntryPoint = "posix_fadvise")]
    private static extern int Fadvise(SafeFileHandle file, long offset, long length, int advice);

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern nint Statx(nint number, nint directory, byte[] path, nint flags, nint mask, [Out] uint[] result);

    [DllImport("libc", EntryPoint = "fchown")]
    private static extern int Fchown(SafeFileHandle file, uint user, uint group);
}
