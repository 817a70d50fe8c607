using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>Values with increasing numbers, from which the lowest are removed.</summary>
public class SequenceWindowTests
{
    [Fact]
    public void Window_finds_all_kept_values_and_stores_at_most_twice_as_many() =>
        Gen.Select(Gen.OneOf(Gen.ULong[1, 3], Gen.ULong[1, 1_000_000]), Gen.Int[0, 12]).Array[1, 200].Sample(steps =>
        {
            var (window, expected, maximum) = (default(SequenceWindow<string>), Map<ulong, string>(), 0);
            foreach (var (distance, keep) in steps)
            {
                var number = checked(window.Last + distance);
                (window, expected) = (window.Add(number, $"{number}"), expected.Add(number, $"{number}"));
                maximum = Math.Max(maximum, expected.Count);

                var below = expected.Keys.ToArray()[Math.Max(0, expected.Count - 1 - keep)];
                (window, expected) = (window.RemoveBelow(below), expected.Filter((key, _) => key >= below));

                for (var key = below; key <= Math.Min(number + 1, below + 40); key++)
                    Assert.Equal(expected.Find(key), window.Find(key));
                Assert.All(expected, item => Assert.Equal(Some(item.Value), window.Find(item.Key)));
                Assert.True(window.All.Count <= 2 * maximum, $"{window.All.Count} values are stored, and at most {maximum} were kept");
            }
        }, iter: 100);

    [Fact]
    public void Empty_window_stores_nothing_and_accepts_further_numbers()
    {
        var window = default(SequenceWindow<string>).Add(5, "a").Add(ulong.MaxValue - 1, "b").RemoveBelow(below: ulong.MaxValue);

        Assert.True(window.All.IsEmpty);
        Assert.Equal(Seq1((ulong.MaxValue, "c")), window.Add(ulong.MaxValue, "c").All);
    }

    [Fact]
    public void Earlier_version_does_not_change()
    {
        var before = default(SequenceWindow<string>).Add(1, "a").Add(2, "b");
        var (first, second) = (before.Add(3, "c"), before.Add(4, "d"));

        Assert.Equal(Seq((1ul, "a"), (2ul, "b")), before.All);
        Assert.Equal(Seq((1ul, "a"), (2ul, "b"), (3ul, "c")), first.All);
        Assert.Equal(Seq((1ul, "a"), (2ul, "b"), (4ul, "d")), second.All);
    }

    [Fact]
    public void Result_that_the_client_has_received_is_not_found()
    {
        var results = SessionResults.Empty;
        for (var number = 1ul; number <= 3; number++) results = results.Add(number, TextResults.Applied($"{number}"));

        Assert.True(results.Find(1).IsSome);
        Assert.True(results.RemoveBelow(below: 2).Find(1).IsNone);
        Assert.Equal(TextResults.Applied("2"), results.RemoveBelow(below: 2).Find(2));
    }
}
