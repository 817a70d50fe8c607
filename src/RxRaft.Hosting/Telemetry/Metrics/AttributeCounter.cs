using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>A counter with one attribute, which reports every value of that attribute from the start, with 0. Thread-safe.</summary>
/// <remarks>
/// A <see cref="Counter{T}"/> has no series before its first event, so that event is no increase for Prometheus. Adding 0 at the start
/// would reach only the listeners that already exist.
/// </remarks>
internal sealed class AttributeCounter
{
    private readonly string[] values;
    private readonly long[] totals;
    private readonly Instrument instrument;

    public AttributeCounter(Meter meter, string name, string unit, string description, (string Name, string[] Values) attribute)
    {
        (values, totals) = (attribute.Values, new long[attribute.Values.Length]);
        instrument = meter.CreateObservableCounter(name, () => values.Select(Measure), unit, description);

        Measurement<long> Measure(string value, int index) =>
            new(Interlocked.Read(ref totals[index]), RaftMetrics.Tag(attribute.Name, value));
    }

    /// <summary>Whether any listener collects the counter.</summary>
    public bool IsEnabled => instrument.Enabled;

    /// <param name="value">One of the values of the attribute.</param>
    /// <param name="count">The number of events.</param>
    public void Increment(string value, int count = 1) => Interlocked.Add(ref totals[System.Array.IndexOf(values, value)], count);
}
