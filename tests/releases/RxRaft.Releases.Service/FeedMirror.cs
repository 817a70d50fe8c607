using System.Collections.Immutable;
using System.Reactive.Subjects;
using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Service;

/// <summary>Rebuilds the values of the shop from its change feed.</summary>
/// <remarks>
/// The values of each key count up from 0. So a <see cref="Put"/> that is applied twice, or out of order, has a wrong result, also if
/// nobody waits for it. This service then fails, which stops the host.
/// </remarks>
internal sealed class FeedMirror(IRaftClient<ShopState> shop) : BackgroundService
{
    private readonly BehaviorSubject<IImmutableDictionary<string, string>> values = new(ImmutableDictionary<string, string>.Empty);

    public IObservable<IImmutableDictionary<string, string>> Values => values;

    /// <summary>Returns the result that a <see cref="Put"/> of this value must have.</summary>
    public static string? GetPreviousValue(int value) => value == 0 ? null : $"{value - 1}";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var item in shop.ReadFeedAsync(cancellationToken: stoppingToken))
        {
            if (item is FeedItem<ShopState>.Reset reset) values.OnNext(reset.State.Values);
            if (item is FeedItem<ShopState>.Applied { Command: Put put } applied) Apply(put, applied);
        }
    }

    private void Apply(Put put, FeedItem<ShopState>.Applied applied)
    {
        var previous = GetPreviousValue(int.Parse(put.Value));
        Expectations.ExpectEqual(previous, values.Value.GetValueOrDefault(put.Key), $"In the feed, the value before {put}");
        if (applied.HasResult) Expectations.ExpectEqual(previous, applied.Result, $"In the feed, the result of {put}");
        values.OnNext(values.Value.SetItem(put.Key, put.Value));
    }
}
