using System.ComponentModel.DataAnnotations;

namespace Workers;

/// <summary>Ordinary options. The settings of the cluster change them in all processes.</summary>
internal sealed class BillingOptions
{
    public const int MaxBatchSize = 20;

    /// <summary>The orders that a worker takes from a queue in one step.</summary>
    [Range(0, MaxBatchSize)]
    public int BatchSize { get; set; } = 1;
}
