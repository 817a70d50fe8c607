using RxRaft.Orleans;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(OutagesLast))]

namespace RxRaft.Orleans;

/// <summary>Runs <see cref="OutageTests"/> last: after the failed start of a silo, Orleans keeps a core of this process busy.</summary>
public sealed class OutagesLast : ITestCollectionOrderer
{
    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections) where T : ITestCollection =>
        [.. testCollections.OrderBy(collection => collection.TestCollectionDisplayName.Contains(nameof(OutageTests)))];
}
