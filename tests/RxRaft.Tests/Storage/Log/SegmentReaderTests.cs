using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>A short run of the fuzz test in tests/verification/RxRaft.Verification, which can run for any time.</summary>
public sealed class SegmentReaderTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Random_bytes_are_read_as_a_log_or_rejected_with_an_offset()
    {
        var (read, rejected) = StorageFuzz.Run(seed: 1, cases: 20_000);

        Assert.True(read > 1000 && rejected > 1000, $"{read} read, {rejected} rejected");
    }
}
