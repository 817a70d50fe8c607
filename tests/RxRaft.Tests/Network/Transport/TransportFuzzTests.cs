using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>A short run of what <c>tests/verification/RxRaft.Verification</c> does for hours.</summary>
public sealed class TransportFuzzTests
{
    [Fact]
    public void Any_bytes_are_decoded_or_rejected_without_other_errors()
    {
        var (read, skipped, rejected) = TransportFuzz.Run(cases: 20_000, seed: 7);

        Assert.True(read > 1_000 && skipped > 100 && rejected > 1_000, $"{read} read, {skipped} skipped, {rejected} rejected");
    }
}
