using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Generates what three processes with two groups and a job, their leader and an operator could propose next.</summary>
/// <param name="number">Differs for each command, and grows.</param>
internal sealed class WorkerCommandGenerator(SeededRandom random, int number, WorkerTable table)
{
    private const int ProcessCount = 3;
    private const string Job = JobState.GroupPrefix + "report";

    private static readonly TimeSpan JobPeriod = TimeSpan.FromSeconds(5);

    private static readonly JobDefinition Definition = new(
        "*/5 * * * * *", "UTC", MaxAttempts: 3, MinBackoff: TimeSpan.FromSeconds(1), MaxBackoff: TimeSpan.FromSeconds(3),
        StartingDeadline: TimeSpan.FromSeconds(10), MaxDuration: null);

    public static ICommand<WorkerTable> Generate(SeededRandom random, int number, WorkerTable table) =>
        new WorkerCommandGenerator(random, number, table).Generate();

    private static DateTimeOffset GetNextOccurrence(DateTimeOffset after) =>
        new((after.UtcTicks / JobPeriod.Ticks + 1) * JobPeriod.Ticks, TimeSpan.Zero);

    private ICommand<WorkerTable> Generate()
    {
        var open = table.Leases.Entries.Keys.Where(table.Leases.IsOpen).ToList();
        if (open.Count < ProcessCount) return CreateOpen(new Guid(number, 0, 0, new byte[8]));

        var lease = Choose(open);
        return random.NextInt(100) switch
        {
            < 20 => CreateReport(lease) with { Members = Array(CreateMember(lease.Holder)) },
            < 50 => CreatePartitionReport() ?? CreateReport(lease),
            < 51 => CreateReport(lease) with { Sequence = 1, Members = Array(CreateMember(lease.Holder)) },
            < 52 => CreateOpen(lease.Holder),
            < 53 => new WorkerCommand.Drain(Node: 1),
            < 82 => CreateJobStep() ?? CreateReport(lease) with { Members = Array(CreateMember(lease.Holder, Job, partitions: 1)) },
            < 89 => new WorkerCommand.ControlJob(Job, CreateJobAction(), "operator"),
            < 90 => new WorkerCommand.RemoveJob(random.NextBool(0.8) ? Job : JobState.GroupPrefix + "unknown"),
            _ => new WorkerCommand.ForLeases(CreateLeaseCommand()),
        };
    }

    private WorkerCommand.ForLeases CreateOpen(Guid holder) =>
        new(new LeaseCommand.Open(new(holder, number), TimeSpan.FromSeconds(10), $"process {number}", SeenToken: 0));

    private LeaseCommand CreateLeaseCommand()
    {
        var (id, entry) = Choose([.. table.Leases.Entries]);
        var silent = new SilentLease(id, entry.Version, TimeSpan.FromSeconds(random.NextInt(12)), FollowsStall: random.NextBool(0.2));
        return random.NextInt(12) switch
        {
            < 4 => new LeaseCommand.Renew(id, KnownToken: random.NextBool(0.7) ? entry.LastToken : 0, Released: default, SeenToken: 0),
            < 10 => new LeaseCommand.SetDeadlines(Array(silent)),
            < 11 => new LeaseCommand.Close(id),
            _ => new LeaseCommand.Revoke(id),
        };
    }

    private WorkerCommand.Report CreateReport(LeaseId lease)
    {
        var node = table.Processes.GetValueOrDefault(lease.Holder)?.Node ?? (ulong)random.NextInt(3);
        return new(lease, Sequence: number, node, Members: default, Partitions: default);
    }

    private MemberReport CreateMember(Guid holder) => random.NextInt(20) switch
    {
        < 9 => CreateMember(holder, "indexers", partitions: 5),
        < 11 => CreateMember(holder, "indexers", partitions: 3),
        < 15 => CreateMember(holder, "singleton é", partitions: 1) with { StartsOnce = true },
        < 19 => CreateMember(holder, Job, partitions: 1),
        _ => CreateMember(holder, "indexers", partitions: -1),
    };

    private MemberReport CreateMember(Guid holder, string group, int partitions) => new(
        new(group, holder), $"value {number}", partitions, HasWork: random.NextBool(0.93), HasLeft: random.NextBool(0.07),
        FailedCheck: random.NextBool(0.1) ? "database" : null);

    /// <returns>Null if no partition has an owner.</returns>
    private WorkerCommand.Report? CreatePartitionReport()
    {
        var owned = (
            from named in table.Groups
            from record in named.Value.Records.Values
            where record.Owner is not null
            select (Group: named.Key, Record: record, Lease: table.GetLease(named.Value.Members[record.Owner!.Value]))).ToList();
        if (owned is []) return null;

        // Most owners soon release what is revoked.
        var revoked = owned.FindAll(partition => partition.Record.Assignment!.Revocation is not null);
        var chosen = Choose(revoked is not [] && random.NextBool(0.8) ? revoked : owned);
        return CreateReport(chosen.Lease) with { Partitions = Array(DescribeWork(chosen.Group, chosen.Record)) };
    }

    private PartitionReport DescribeWork(string group, PartitionRecord record)
    {
        var assignment = record.Assignment!;
        var report = new PartitionReport(group, assignment.Number, assignment.Token);
        return random.NextInt(20) switch
        {
            0 => report with { Token = assignment.Token - 1, IsReleased = true },
            1 => report with { IsStuck = true },
            _ when assignment.Revocation is not null => report with { IsReleased = true },
            < 11 when group != Job => report with { Failures = (record.Failure?.Count ?? 0) + 1 + random.NextInt(3), Error = "Timeout" },
            _ => report with { HasProgress = true },
        };
    }

    /// <returns>Null if the job has no owner.</returns>
    private WorkerCommand? CreateJobStep()
    {
        if (table.Groups.GetValueOrDefault(Job)?.GetRecord(0) is not { Owner: { } member, Assignment: { } assignment }) return null;

        var key = new MemberKey(Job, member);
        var owner = new JobOwner(key, table.Find(key)!.Holder, assignment.Token);
        var job = table.Jobs.GetValueOrDefault(Job);
        if (job is { IsRunning: true, Current.Attempt: { } attempt } && random.NextBool(0.9))
        {
            var outcome = Choose([AttemptOutcome.Completed, AttemptOutcome.Failed, AttemptOutcome.Failed, AttemptOutcome.Interrupted]);
            var error = outcome == AttemptOutcome.Failed ? "Timeout" : "";
            return new WorkerCommand.EndAttempt(Job, owner.Holder, new(attempt.Token, outcome, TimeSpan.FromMilliseconds(number), error));
        }

        var calendar = job is null ? null : JobCalendar.Create(job.GetPosition(), GetNextOccurrence, GetNextOccurrence);
        var definition = random.NextBool(0.03) ? Definition with { MaxAttempts = 0 } : Definition;
        return new WorkerCommand.AdvanceJob(owner, definition, Uptime: TimeSpan.FromHours(1), calendar);
    }

    private JobAction CreateJobAction()
    {
        var job = table.Jobs.GetValueOrDefault(Job);
        if (job?.PausedBy is not null && random.NextBool(0.7)) return new JobAction.Resume();

        var skip = new JobAction.Skip(job?.FirstOpen ?? DateTimeOffset.UnixEpoch);
        return Choose<JobAction>([new JobAction.Run(), new JobAction.Pause(), new JobAction.Resume(), skip]);
    }

    private T Choose<T>(IReadOnlyList<T> items) => items[random.NextInt(items.Count)];
}
