using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A log with a clock of its own, and a continuous backup that gets each of its entries. A command takes a minute.</summary>
internal sealed class RecordedCluster : IBackupSource, IAsyncDisposable
{
    public static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly TemporaryDirectory directory = new();
    private BackupRecorder recorder;
    private LogPosition sent;

    public RecordedCluster(int retentionDays = 7)
    {
        Retention = TimeSpan.FromDays(retentionDays);
        Directory.CreateDirectory(Path);
        recorder = CreateRecorder();
    }

    public string Path => directory.Path;

    /// <summary>A change counts from the next <see cref="Restart"/>.</summary>
    public TimeSpan Retention { get; set; }

    public DateTimeOffset Now { get; set; } = Start;

    public RaftLog Log { get; private set; } = CreateLog(new(1UL << 32));

    public List<string> Messages { get; } = [];

    public Exception? BaseFailure { get; set; }

    public BackupSurvey Survey => BackupSurvey.Of(BackupDirectory.Open(Path), onProgress: _ => { });

    public BackupChain LastChain => BackupChain.ListAll(Path)[^1];

    private ClusterIdentity Identity => Log.Configuration.Metadata.Identity;

    /// <summary>Appends commands, and saves each as a block.</summary>
    public void Propose(int count, bool isSaved = true)
    {
        for (var i = 0; i < count; i++)
        {
            Now += TimeSpan.FromMinutes(1);
            var index = Log.LastIndex.Next;
            var time = BackupTimes.ToMilliseconds(Now);
            var command = new Payload.Command(new(SessionId.None, index.Value), 0, new byte[20]) { WallClock = time };
            Log = Log.Append(Seq1(new LogEntry(new(new(Identity.Value), index), command)));
            if (isSaved) recorder.Save(EntryBlock.Create(new(Identity, sent), Log.EntriesAfter(sent.Index)), this, CancellationToken.None);
            sent = Log.Last;
        }
    }

    public void TakeSnapshot() => Log = Log.WithSnapshot(new(Log.Last, Log.Configuration, Size: 1), Log.Last);

    /// <summary>Continues as another cluster, with the entries up to an index.</summary>
    public void Replace(ulong identity, ulong keptIndex)
    {
        var kept = Log.TruncateAfter(new(keptIndex)).EntriesAfter(LogIndex.Zero);
        Log = CreateLog(new(identity)).Append(kept);
        sent = Log.Last;
    }

    /// <summary>Appends the entry that ends a restore.</summary>
    public void MarkRestore()
    {
        var position = new LogPosition(new(Identity.Value), Log.LastIndex.Next);
        var members = Log.Configuration with { Metadata = Log.Configuration.Metadata with { RestoreIndex = position.Index } };
        Log = Log.Append(Seq1(new LogEntry(position, new Payload.Configure(members))));
        sent = Log.Last;
    }

    public void Confirm()
    {
        Now += TimeSpan.FromSeconds(1);
        recorder.Save(EntryBlock.CreateConfirmation(new(Identity, sent), Now), this, CancellationToken.None);
    }

    /// <summary>Lets the backup take the base that is due, and notice its outcome.</summary>
    public async Task TakeBase()
    {
        Messages.RemoveAll(message => message.Contains("base backup", StringComparison.Ordinal));
        Confirm();
        var confirmation = EntryBlock.CreateConfirmation(new(Identity, sent), Now);
        await Waits.WaitUntil(() =>
        {
            recorder.Save(confirmation, this, CancellationToken.None);
            return Messages.Exists(message => message.Contains("base backup", StringComparison.Ordinal));
        });
    }

    /// <summary>Starts the backup again, and sends it what it lacks.</summary>
    public async Task Restart()
    {
        await recorder.DisposeAsync();
        recorder = CreateRecorder();
        var end = recorder.End!.Value;
        if (end.Entry != sent) recorder.Save(EntryBlock.Create(end, Log.EntriesAfter(end.Entry.Index)), this, CancellationToken.None);
    }

    /// <summary>Returns the log that a restore gets.</summary>
    public RaftLog Restore(BackupPoint point, string? path = null)
    {
        using var saved = BackupDirectory.Open(path ?? Path).OpenAt(point, onProgress: _ => { });
        return saved.ReadContents().Log;
    }

    public RaftLog Restore(ulong index) => Restore(new BackupPoint.AtIndex(new(index)));

    public async ValueTask DisposeAsync()
    {
        await recorder.DisposeAsync();
        directory.Dispose();
    }

    public IAsyncEnumerable<EntryBlock> ReadEntriesAsync(ClusterPosition? after, CancellationToken cancellationToken) =>
        AsyncEnumerable.Empty<EntryBlock>();

    public async Task WriteBaseAsync(Stream destination, CancellationToken cancellationToken)
    {
        var contents = new BackupContents(new("shop"), new(1), Now, MayBeStale: false, Log.Last.Term, Log);
        using var backup = new Backup(contents, new SnapshotStream(new byte[Log.Snapshot.Size]));
        await backup.WriteToAsync(destination, progress: null, cancellationToken);
        if (BaseFailure is { } failure) throw failure;
    }

    public Task ReportAsync(DateTimeOffset savedUntil, CancellationToken cancellationToken) => Task.CompletedTask;

    private static RaftLog CreateLog(ClusterIdentity identity) => RaftLog.FromSnapshot(
        Snapshot.CreateInitial(ClusterConfiguration.Of(1) with { Metadata = OldCluster.Metadata with { Identity = identity } }));

    private BackupRecorder CreateRecorder() => new(Path, Retention, new(Messages.Add, Messages.Add));
}
