using RxRaft.Orleans;
using Xunit.Abstractions;

[assembly: TestCollectionOrderer($"RxRaft.Orleans.{nameof(OutagesLast)}", "RxRaft.Orleans.Tests")]

namespace RxRaft.Orleans;

/// <summary>Runs <see cref="OutageTests"/> last: after the failed start of a silo, Orleans keeps a core of this process busy.</summary>
public sealed class OutagesLast : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(collection => collection.DisplayName.EndsWith(nameof(OutageTests), StringComparison.Ordinal));
}
