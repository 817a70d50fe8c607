using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using static RxRaft.Orleans.OrleansCommand;

namespace RxRaft.Orleans;

/// <summary>The reminders of the silo's <see cref="ClusterOptions.ServiceId"/>.</summary>
/// <remarks>Orleans stops the reminders that an answer lacks, so a read throws unless it is complete.</remarks>
internal sealed class RaftReminderTable(TableClient tables, IOptions<ClusterOptions> cluster) : IReminderTable
{
    private string ServiceId => cluster.Value.ServiceId;

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken)
    {
        var key = grainId.ToKey(ServiceId, reminderName);
        return (await tables.ReadAsync(OrleansQueries.Reminder, key, cancellationToken).ConfigureAwait(false))?.ToEntry(key);
    }

    public Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken)
    {
        var first = grainId.ToKey(ServiceId, name: "");
        return ReadRangesAsync([new(first, first with { Grain = GetNext(first.Grain) })], cancellationToken);
    }

    /// <summary>Reads the part (begin, end] of the ring. If both are equal, that is the whole ring.</summary>
    public Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken) => ReadRangesAsync(
        begin < end
            ? [new(GetKeyAfter(begin), GetKeyAfter(end))]
            : [new(GetKeyAfter(begin), GetKeyAfter(uint.MaxValue)), new(new(ServiceId, 0, "", ""), GetKeyAfter(end))],
        cancellationToken);

    public Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken) => tables.WriteAsync(
        new WriteReminder(entry.GrainId.ToKey(ServiceId, entry.ReminderName), entry.StartAt.ToTicks(), entry.Period), cancellationToken);

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken) =>
        await tables.WriteAsync(new RemoveReminder(grainId.ToKey(ServiceId, reminderName), eTag), cancellationToken).ConfigureAwait(false)
            is not null;

    public Task TestOnlyClearTable(CancellationToken cancellationToken) =>
        tables.WriteAsync(new RemoveAllReminders(ServiceId), cancellationToken);

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) => ReadRow(grainId, reminderName, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    public Task<string?> UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    public Task TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    /// <summary>The string that follows directly in ordinal order.</summary>
    private static string GetNext(string text) => text + '\0';

    /// <summary>The lowest key above all that have a hash.</summary>
    private RowKey GetKeyAfter(uint hash) => hash == uint.MaxValue ? new(GetNext(ServiceId), 0, "", "") : new(ServiceId, hash + 1, "", "");

    /// <summary>Each page is read linearizably, so the result has every reminder that exists during the whole call.</summary>
    private async Task<ReminderTableData> ReadRangesAsync(ReminderRange[] ranges, CancellationToken token)
    {
        var entries = new List<ReminderEntry>();
        foreach (var range in ranges)
        {
            for (RowKey? next = range.From; next is { } first;)
            {
                var rest = range with { From = first };
                (var rows, next) = await tables.ReadAsync(OrleansQueries.Reminders, rest, token).ConfigureAwait(false);
                entries.AddRange(rows.Select(pair => pair.Row.ToEntry(pair.Key)));
            }
        }

        return new(entries);
    }
}
