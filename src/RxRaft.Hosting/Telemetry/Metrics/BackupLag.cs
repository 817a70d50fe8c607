using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>How far a continuous backup has come, as it has last told this node. Thread-safe.</summary>
internal sealed class BackupLag
{
    private long savedUntilTicks;

    public void Report(DateTimeOffset savedUntil) => Volatile.Write(ref savedUntilTicks, savedUntil.UtcTicks);

    /// <returns>Nothing before the first report.</returns>
    public IEnumerable<Measurement<double>> Measure() => Volatile.Read(ref savedUntilTicks) is not 0 and var ticks
        ? [new(Math.Max(0, new TimeSpan(DateTimeOffset.UtcNow.UtcTicks - ticks).TotalSeconds))]
        : [];
}
