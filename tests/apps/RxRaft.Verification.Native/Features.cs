using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Verification.Native;

internal sealed class OrderLimits
{
    public int MaxItems { get; set; }
}

internal sealed class ReportSender : IOutboxHandler<Booking>
{
    public Task HandleAsync(OutboxItem<Booking> item, WorkContext context, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"Reported {item.Value.Id}", cancellationToken);
}

internal sealed class LeaderWork(WorkContext work) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Console.WriteLine($"Leading with the token {work.FencingToken}");
        return new TaskCompletionSource().Task.WaitAsync(stoppingToken);
    }
}

internal sealed class Indexer(RaftWorkers workers) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => workers.Join("indexers", partitions: 8).RunWhileOwnerAsync(
        (partition, stop) =>
        {
            Console.WriteLine($"Indexing partition {partition.Number}");
            return new TaskCompletionSource().Task.WaitAsync(stop);
        },
        stoppingToken);
}

internal static class Gauges
{
    /// <summary>Returns the names of those of RxRaft that have a value.</summary>
    public static string Read()
    {
        var names = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == "RxRaft") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, _, _, _) => names.Enqueue(instrument.Name));
        listener.Start();
        listener.RecordObservableInstruments();
        return string.Join(' ', names);
    }
}

internal sealed class Closing : IScheduledJob
{
    public Task ExecuteAsync(JobContext run, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync("Closing the books", cancellationToken);
}
