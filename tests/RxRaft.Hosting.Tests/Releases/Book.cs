using System.Collections.Immutable;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting.Releases;

/// <summary>The state of all releases. Each command adds an item and a mail.</summary>
internal sealed record Book<TItem, TMail>(ImmutableList<TItem> Items, Outbox<TMail> Mails);

/// <summary>A command that gets its rule from the release.</summary>
internal interface IPut<TItem, TResult, TMail> : ICommand<Book<TItem, TMail>, TResult>
{
    (Book<TItem, TMail>, TResult) ICommand<Book<TItem, TMail>, TResult>.Apply(Book<TItem, TMail> book, ApplyContext context) =>
        throw new NotSupportedException("The state machine applies this command");
}

/// <summary>A command for <see cref="Release.Accepts"/>.</summary>
internal interface IPut : IPut<string, int, int>;

[RaftCommand("put")]
internal sealed record Put<TValue, TItem, TResult, TMail>(TValue Value) : IPut<TItem, TResult, TMail>;

[RaftCommand("sent")]
internal sealed record MarkSent<TItem, TMail>(string Key) : ICommand<Book<TItem, TMail>, bool>
{
    public (Book<TItem, TMail>, bool) Apply(Book<TItem, TMail> book, ApplyContext context) =>
        (book with { Mails = book.Mails.Remove(Key) }, true);
}

/// <summary>The receiver of all mails, outside of the cluster.</summary>
/// <param name="Delay">The time that each mail takes.</param>
internal sealed record Mailbox(TimeSpan Delay)
{
    /// <summary>The key and the meaning of each mail. A repeated mail counts again only if its meaning has changed.</summary>
    public System.Collections.Generic.HashSet<(string Key, string Meaning)> Mails { get; } = [];
}

internal sealed class MailSender<TMail>(Mailbox mailbox, Release release, TimeProvider time) : IOutboxHandler<TMail>
{
    public async Task HandleAsync(OutboxItem<TMail> item, WorkContext context, CancellationToken cancellationToken)
    {
        await Task.Delay(mailbox.Delay, time, cancellationToken);
        mailbox.Mails.Add((item.Key, release.Describe(item.Value)));
    }
}
