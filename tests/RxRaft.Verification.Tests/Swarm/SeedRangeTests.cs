using System.Linq;
using RxRaft.Verification;

namespace RxRaft.Tests;

public sealed class SeedRangeTests
{
    [Fact]
    public void Parts_of_a_range_contain_every_seed_once_and_have_equal_sizes()
    {
        foreach (var (count, partCount) in new[] { (10, 3), (3, 10), (16, 4), (1, 1) })
        {
            var parts = Enumerable.Range(0, partCount).Select(part => new SeedRange(5, 4 + (ulong)count).GetPart(part, partCount)).ToList();

            Assert.Equal(Enumerable.Range(5, count).Select(seed => (ulong)seed), parts.SelectMany(part => part.Seeds));
            Assert.True(parts.Max(part => part.Count) - parts.Min(part => part.Count) <= 1);
        }

        Assert.Equal(ulong.MaxValue / 2, new SeedRange(1, ulong.MaxValue - 1).GetPart(0, 2).Last);
    }
}
