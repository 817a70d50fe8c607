using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;

namespace RxRaft.Tests;

/// <summary>These fail if a new version of Rx renames the fields that <see cref="RxPipeline"/> reads.</summary>
public sealed class RxPipelineTests
{
    private static readonly Dictionary<string, Func<IObservable<int>, IObservable<int>>> Operators = new()
    {
        ["CombineLatest of a list"] = one => Enumerable.Repeat(one, 3).CombineLatest(all => all[0]),
        ["CombineLatest of three"] = one => one.CombineLatest(one, one, (first, _, _) => first),
        ["nested CombineLatest"] = one => one.CombineLatest(one, Math.Max).CombineLatest(one, Math.Max),
        ["WithLatestFrom"] = one => one.WithLatestFrom(one, Math.Max).WithLatestFrom(one, Math.Max),
        ["Zip"] = one => Enumerable.Repeat(one, 3).Zip(all => all[0]),
        ["Merge"] = one => Observable.Merge(one, one, one),
        ["SelectMany"] = one => Observable.Range(0, 3).SelectMany(_ => one),
        ["Switch in Merge"] = one => Enumerable.Repeat(Observable.Return(one).Switch(), 3).Merge(),
    };

    private readonly List<object?> combiners = [];

    public static TheoryData<string> Names => [.. Operators.Keys];

    private IObservable<int> Source => Observable
        .Create<int>(observer =>
        {
            combiners.Add(RxPipeline.FindCombiner(observer));
            return Disposable.Empty;
        })
        .Guard(nameof(Source)).Select(value => value).Timeout(TimeSpan.FromHours(1)).Retry().StartWith(0).DistinctUntilChanged();

    [Theory, MemberData(nameof(Names))]
    public void Sources_of_one_subscription_have_the_same_combiner(string name)
    {
        var combined = Operators[name](Source);

        using var first = combined.Subscribe();
        using var second = combined.Subscribe();

        Assert.Equal([3, 3], combiners.GroupBy(combiner => combiner).Select(sources => sources.Count()));
    }

    [Fact]
    public void Single_source_has_none()
    {
        using var subscription = Source.Subscribe();

        Assert.Null(Assert.Single(combiners));
    }
}
