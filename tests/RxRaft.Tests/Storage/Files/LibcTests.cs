namespace RxRaft.Tests;

/// <summary>The errors of the fsync of macOS.</summary>
public sealed class LibcTests
{
    [Theory]
    [InlineData(45, true)]          // ENOTSUP
    [InlineData(25, true)]          // ENOTTY
    [InlineData(4, false)]          // EINTR
    [InlineData(5, false)]          // EIO
    [InlineData(28, false)]         // ENOSPC
    public void Plain_fsync_replaces_only_a_full_fsync_that_is_not_supported(int error, bool isReplaced) =>
        Assert.Equal(isReplaced, Libc.IsUnsupportedOnMacOS(error));
}
