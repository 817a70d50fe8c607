using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <param name="Placed">The ids of all orders: a mask of 64 bits for each 64 ids, which keeps snapshots small.</param>
/// <param name="Lines">The number of imported lines of each file.</param>
/// <param name="Reminders">The earliest first.</param>
/// <param name="Mistake">The first command that should never have been applied; empty if there is none.</param>
/// <param name="Poll">The time of a timer that sets itself to "now"; null if there is none.</param>
/// <param name="IsCorrected">Whether the data fits <see cref="Release.CorrectedMigration"/>.</param>
internal sealed record Book(
    long Count, ImmutableDictionary<long, long> Placed, ImmutableDictionary<string, long> Lines, ImmutableList<Reminder> Reminders,
    Outbox<long> Mails, string Mistake, TimeSpan? Poll = null, long Polls = 0, BookBugs Bugs = BookBugs.None, bool IsCorrected = false,
    bool IsWrong = false);

/// <summary>Mistakes of the application that its data turns on, so that all nodes make them.</summary>
[Flags]
internal enum BookBugs { None = 0, TimerLoops = 1, TimerThrows = 2, MarkSentThrows = 4 }

internal sealed record Reminder(long Order, TimeSpan At, DateTimeOffset Date);

/// <summary>Each command returns the number of orders.</summary>
internal closed record BookCommand : ICommand<Book, long>
{
    public (Book, long) Apply(Book book, ApplyContext context)
    {
        var next = Change(book, context);
        return (next, next.Count);
    }

    protected abstract Book Change(Book book, ApplyContext context);

    private static Book Complain(Book book, string mistake) => book.Mistake == "" ? book with { Mistake = mistake } : book;

    /// <param name="Bugs">Those that the book has from now on.</param>
    /// <param name="Corrects">Whether it sets <see cref="Book.IsCorrected"/>.</param>
    [RaftCommand("place")]
    public sealed record Place(long Order, bool HasMail, bool HasReminder, BookBugs Bugs, bool Corrects) : BookCommand
    {
        private static readonly TimeSpan ReminderDelay = TimeSpan.FromSeconds(5);

        protected override Book Change(Book book, ApplyContext context)
        {
            var (group, bit) = (Order / 64, 1L << (int)(Order % 64));
            var mask = book.Placed.GetValueOrDefault(group);
            if ((mask & bit) != 0) book = Complain(book, $"order {Order} is applied twice");

            var reminder = new Reminder(Order, context.ElapsedTime + ReminderDelay, context.WallClock + ReminderDelay);
            var receiver = MailServers.GetReceiver(Order);
            var customer = group % 2 == 0 ? $"{group} at {receiver}" : null;
            return book with
            {
                Count = book.Count + 1,
                Bugs = Bugs,
                IsCorrected = book.IsCorrected || Corrects,
                Poll = Bugs.HasFlag(BookBugs.TimerLoops) ? book.Poll ?? context.ElapsedTime : null,
                Placed = book.Placed.SetItem(group, mask | bit),
                Reminders = HasReminder ? book.Reminders.Add(reminder) : book.Reminders,
                Mails = HasMail ? book.Mails.Add(Order, context, group: customer, receiver: receiver) : book.Mails,
            };
        }
    }

    /// <param name="Line">Counted from 0.</param>
    [RaftCommand("import")]
    public sealed record Import(string File, long Line) : BookCommand
    {
        protected override Book Change(Book book, ApplyContext context) => Line == book.Lines.GetValueOrDefault(File)
            ? book with { Lines = book.Lines.SetItem(File, Line + 1) }
            : Complain(book, $"{this} is out of order");
    }

    [RaftCommand("remind")]
    public sealed record Remind(long Order, bool UsesWallClock) : BookCommand
    {
        protected override Book Change(Book book, ApplyContext context) => book.Reminders.Find(one => one.Order == Order) switch
        {
            _ when book.Bugs.HasFlag(BookBugs.TimerThrows) => throw new InvalidOperationException("No such order"),
            null => book,
            var early when UsesWallClock && early.Date > context.WallClock => book,        // a wall clock can go back
            var early when !UsesWallClock && early.At > context.ElapsedTime => Complain(book, $"the timer of order {Order} is early"),
            var due => book with { Reminders = book.Reminders.Remove(due) },
        };
    }

    [RaftCommand("poll")]
    public sealed record Poll : BookCommand
    {
        protected override Book Change(Book book, ApplyContext context) =>
            book.Poll is null ? book : book with { Poll = context.ElapsedTime, Polls = book.Polls + 1 };
    }

    [RaftCommand("sent")]
    public sealed record MarkSent(string Key) : BookCommand
    {
        protected override Book Change(Book book, ApplyContext context) => book.Bugs.HasFlag(BookBugs.MarkSentThrows)
            ? throw new InvalidOperationException("No such mail")
            : book with { Mails = book.Mails.Remove(Key) };
    }
}

/// <param name="NextReminder">The order whose timer is the next; 0 if there is none.</param>
/// <param name="OldestMail">The order whose mail has been in the outbox for longest; 0 if there is none.</param>
internal sealed record BookSummary(long Count, long NextReminder, long OldestMail, string Mistake);

/// <summary>The main state machine of the shop.</summary>
/// <param name="usesWallClock">Whether its timers wait for the wall clock instead of durations.</param>
/// <param name="release">Null for the first one.</param>
/// <param name="fragile">Null in all other processes.</param>
internal sealed class OrderBook(string name, bool usesWallClock, Release? release, FragileNode? fragile) : RaftStateMachine<Book>
{
    public const long ItemsPerShelf = 1_000_000;

    public static readonly RaftQuery<Book, BookSummary> Summary =
        new("summary", book => new(
            book.Count, book.Reminders.FirstOrDefault()?.Order ?? 0, book.Mails.Items.FirstOrDefault()?.Value ?? 0, book.Mistake));

    /// <summary>The number of lines of a file that were imported.</summary>
    public static readonly RaftQuery<Book, string, long> Lines =
        new RaftQuery<Book, string, long>("lines", (book, file) => book.Lines.GetValueOrDefault(file))
            .ChangedBy((BookCommand.Import import) => [import.File]);

    /// <summary>The items on shelf 0, from which each even order takes one, or on shelf 1, which serves the odd orders.</summary>
    public static readonly RaftQuery<Book, int, long> Stock = new RaftQuery<Book, int, long>(
            "stock", (book, shelf) => ItemsPerShelf - book.Placed.Values.Sum(mask => long.PopCount(mask & (EvenBits << shelf))))
        .ChangedBy((BookCommand.Place place) => [(int)(place.Order % 2)]);

    /// <summary>The commands of the type with a name.</summary>
    public static readonly FeedFilter<Book, string> ByType =
        new("by-type", (book, _) => book, keys: (command, _) => [command.GetType().Name]);

    private const long EvenBits = 0x5555_5555_5555_5555;

    public override string Name => name;

    public override Book InitialState => new(0, [], [], [], new("mails"), "");

    public override int MaxFeatureLevel => release is Release.NewLevel or Release.ThrowingMigration or Release.CorrectedMigration ? 2 : 1;

    /// <remarks>The migration that throws works for an empty state, so that only real data shows its mistake.</remarks>
    public override Book UpgradeState(Book book, int featureLevel) => book.Count > 0 && !CanMigrate(book)
        ? throw new ArgumentException("An item with the same key has already been added")
        : book with { Lines = book.Lines.SetItem("migrated", featureLevel) };

    public override RaftTimer<Book>? GetNextTimer(Book book) =>
        Earliest(GetNextReminder(book), book.Poll is { } time ? At(time, new BookCommand.Poll()) : null);

    public override (Book State, TResult Result) Apply<TResult>(Book book, ICommand<Book, TResult> command, ApplyContext context)
    {
        if (fragile is { IsOutOfMemory: true }) throw new InsufficientMemoryException();

        var (next, result) = base.Apply(book, command, context);
        return (next with { IsWrong = fragile is { Miscalculates: true } }, result);
    }

    private bool CanMigrate(Book book) => release == Release.CorrectedMigration ? book.IsCorrected : release != Release.ThrowingMigration;

    private RaftTimer<Book>? GetNextReminder(Book book) => book.Reminders.FirstOrDefault() switch
    {
        null => null,
        var next when usesWallClock => At(next.Date, new BookCommand.Remind(next.Order, UsesWallClock: true)),
        var next => At(next.At, new BookCommand.Remind(next.Order, UsesWallClock: false)),
    };
}
