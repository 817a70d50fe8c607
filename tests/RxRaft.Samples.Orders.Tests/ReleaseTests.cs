using RxRaft;
using RxRaft.Testing;

namespace Orders;

/// <summary>Compares the shop with the recordings of its releases, in the folder releases.</summary>
public sealed class ReleaseTests
{
    [Fact]
    public void Releases_stay_compatible() => Assert.Empty(UpgradeTest.Run(new Workload<Book>(new Shop(), Generate)).UntestedCommands);

    private static ICommand<Book> Generate(SeededRandom random, int number, Book book)
    {
        var recentId = new Guid($"{number - random.NextInt(6):x32}");
        return random.NextInt(3) switch
        {
            0 when book.Unsent.Items is [var mail, ..] => new MailSent(mail.Key),
            1 => new Pay(recentId),
            _ => new Place(recentId, "tea", TimeSpan.FromMinutes(1 + random.NextInt(30))),
        };
    }
}
