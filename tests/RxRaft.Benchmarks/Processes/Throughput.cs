namespace RxRaft.Benchmarks;

/// <summary>The result of one measurement of a key-value store.</summary>
/// <param name="PerSecond">Requests per second.</param>
/// <param name="P50">Median latency, in milliseconds.</param>
/// <param name="P99">99th percentile of the latency, in milliseconds.</param>
internal sealed record Throughput(double PerSecond, double P50, double P99);
