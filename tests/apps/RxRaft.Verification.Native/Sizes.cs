using System.Collections.Immutable;
using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Verification.Native;

/// <summary>The limits for memory must find a large text wherever it is.</summary>
internal static class Sizes
{
    private const int TextBytes = 200_000;

    /// <returns>The number of values whose size is wrong.</returns>
    public static int Check()
    {
        var (text, empty) = (new string('x', TextBytes / sizeof(char)), Mixture.Empty);
        object[] values =
        [
            ImmutableList.Create(new Booking(text, 1)),
            empty with { IgnoringCase = empty.IgnoringCase.Add(text, 1) },
            empty with { Map = empty.Map.Add(default, text) },
            empty with { List = Prelude.List(text) },
            empty with { Expression = [text] },
            empty with { Array = [.. new double[TextBytes / sizeof(double)]] },
            empty with { Memory = new int[TextBytes / sizeof(int)] },
            new FeedItem<LedgerState>.Applied { Command = new Deposit(text, 1), Result = 0 },
            empty.Outcomes with { Fin = LanguageExt.Common.Error.New(text) },
            RaftResult.Create<Deposit, string>(text),
            new RequestOutcome<int>.Failed("", text),
        ];
        var sizes = Array.ConvertAll(values, value => new ObjectSizes().Measure(value, isInline: false, limit: long.MaxValue));
        Console.WriteLine($"Values of about {TextBytes} bytes are measured as {string.Join(", ", sizes)}");
        return sizes.Count(size => size is < TextBytes or > TextBytes + 10_000);
    }
}
