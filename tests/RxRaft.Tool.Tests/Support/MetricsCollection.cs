namespace RxRaft.Tool;

/// <summary>Tests that scrape metrics. They run while no other test does, because an exporter sees all meters of the process.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class MetricsCollection
{
    public const string Name = "metrics";
}
