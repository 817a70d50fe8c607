using System.Linq;

namespace RxRaft.Tests;

public sealed class DeltaDebuggingTests
{
    [Fact]
    public void Minimum_contains_only_the_necessary_items()
    {
        int[] necessary = [3, 40, 41, 97];
        var minimum = DeltaDebugging.Minimize([.. Enumerable.Range(0, 100)], part => necessary.All(part.Contains));

        Assert.Equal(necessary, minimum);
        Assert.Empty(DeltaDebugging.Minimize([1, 2, 3], _ => true));
    }
}
