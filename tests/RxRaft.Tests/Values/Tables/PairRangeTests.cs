using System.Linq;

namespace RxRaft.Tests;

/// <summary>Ranges of the pairs with one first item.</summary>
public sealed class PairRangeTests
{
    private static readonly int[] Numbers = [int.MinValue, -1, 0, 255, 256, int.MaxValue];
    private static readonly string[] Names = ["", "a", "a\0", "aa", "b", "\uFFFF"];

    [Fact]
    public void Range_of_keys_has_exactly_the_pairs_with_its_first_item()
    {
        var table = Numbers.SelectMany(_ => Names, (number, name) => (number, name)).ToTable(pair => pair);

        Assert.All(Numbers, number => Assert.Equal(Names.Select(name => (number, name)), table.Values.StartingWith(number)));
        Assert.Empty(table.Values.StartingWith(1));
    }

    [Fact]
    public void Bounds_and_pages_of_an_index_name_the_second_item()
    {
        var table = Names.SelectMany(_ => Numbers, (name, number) => new Loan(name, number)).ToTable(loan => $"{loan}");

        foreach (var name in Names)
        {
            var loans = table.By(Loan.ByMemberAndDay).StartingWith(name);
            var newest = loans.Reverse().GetPage(4);

            Assert.Equal([0, 255], loans.After(-1).To(255).Select(loan => loan.Day));
            Assert.Equal(
                Enumerable.Reverse(Numbers).Select(day => new Loan(name, day)),
                newest.Rows.AddRange(loans.Reverse().GetPage(4, newest.Next).Rows));
        }
    }

    private sealed record Loan(string Member, int Day)
    {
        public static readonly TableIndex<Loan, (string, int)> ByMemberAndDay = new(loan => (loan.Member, loan.Day));
    }
}
