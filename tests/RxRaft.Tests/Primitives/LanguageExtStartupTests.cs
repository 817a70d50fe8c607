using LanguageExt.ClassInstances;

namespace RxRaft.Tests;

public sealed class LanguageExtStartupTests
{
    [Fact]
    public void Values_are_compared_with_the_comparers_of_dotnet_after_the_type_scan_was_skipped()
    {
        LanguageExtStartup.SkipTypeScan();

        Assert.Empty(ClassInstancesAssembly.Default.Types);
        Assert.Equal(new Rank[] { new(1), new(2), new(3) }, toSet(Seq(new Rank(3), new Rank(1), new Rank(2), new Rank(1))));
        Assert.Equal("two", Map((new Rank(2), "two"), (new Rank(1), "one"))[new(2)]);
        Assert.Equal("two", HashMap((new Rank(2), "two"), (new Rank(1), "one"))[new(2)]);
        Assert.Equal(Seq1(Some(new Rank(1))), Seq1(Some(new Rank(1))));
        Assert.NotEqual(Seq1(Some(new Rank(1))), Seq1(Some(new Rank(2))));
        Assert.Equal(Seq1(new Rank(1)).GetHashCode(), Seq1(new Rank(1)).GetHashCode());
    }

    /// <summary>Only this test uses the type, because LanguageExt selects the comparer of a type only once per process.</summary>
    private readonly record struct Rank(int Value) : IComparable<Rank>
    {
        public int CompareTo(Rank other) => Value.CompareTo(other.Value);
    }
}
