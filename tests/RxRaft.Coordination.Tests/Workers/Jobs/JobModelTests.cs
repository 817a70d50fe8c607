using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

public sealed class JobModelTests
{
    private const long Hour = 3_600, Day = 24 * Hour, Year = 365 * Day;

    [Fact]
    public void Reducer_ends_each_occurrence_as_the_model_does()
    {
        var fates = Enumerable.Range(1, 3_000).SelectMany(seed => new History((ulong)seed).Check()).Distinct();

        Assert.Equal(
            ["completed", "given up, too late", "missed", "no attempts left", "skipped by an operator", "skipped, too late", "superseded"],
            fates.Order(StringComparer.Ordinal));
    }

    /// <summary><c>RXRAFT_SEEDS=1000</c> runs a million histories.</summary>
    [Fact, Trait(Category.Name, Category.Slow)]
    public void Reducer_agrees_with_the_model_in_a_thousand_histories_for_each_seed()
    {
        for (var seed = 1; seed <= 1_000 * CampaignSeeds.Count; seed++) new History((ulong)seed).Check();
    }

    /// <summary>One random year of a job, with failures, crashes, deployments and operators.</summary>
    private sealed class History
    {
        private readonly ulong seed;
        private readonly SeededRandom random;
        private readonly JobModel model;
        private readonly List<JobRecord> records = [];
        private readonly Dictionary<string, JobModel.Release> releases = [];
        private JobModel.Release owner;
        private JobState job;
        private long now, token;

        public History(ulong seed)
        {
            (this.seed, random) = (seed, new(seed));
            owner = CreateRelease();
            model = new(owner);
            job = JobState.Declare(Define(owner), ToDate(0));
        }

        /// <returns>The fates of all occurrences.</returns>
        public IEnumerable<string> Check()
        {
            while (now < Year)
            {
                Wait();
                if (model.IsRunning && random.NextBool(0.8)) EndAttempt();
                else if (!model.IsRunning && random.NextBool(0.75)) AskForAttempt();
                else Interfere();
            }

            if (model.IsRunning) EndAttempt();
            AskForAttempt();
            CompareRecords();
            return model.Fates.Values;
        }

        private static DateTimeOffset ToDate(long seconds) => DateTimeOffset.FromUnixTimeSeconds(seconds);

        private static Func<DateTimeOffset, DateTimeOffset> GetSchedule(JobModel.Release release) =>
            after => ToDate(release.GetNext(after.ToUnixTimeSeconds()));

        private static string GetFate(JobRecord record) => (record.Outcome, record.Reason) switch
        {
            (JobOutcome.Completed, JobReason.None) => "completed",
            (JobOutcome.GivenUp, JobReason.NoAttemptsLeft) => "no attempts left",
            (JobOutcome.GivenUp, JobReason.Superseded) => "superseded",
            (JobOutcome.GivenUp, JobReason.TooLate) => "given up, too late",
            (JobOutcome.Skipped, JobReason.TooLate) => "skipped, too late",
            (JobOutcome.Skipped, JobReason.Missed) => "missed",
            (JobOutcome.Skipped, JobReason.Paused or JobReason.Operator) => "skipped by an operator",
            _ => "impossible",
        };

        private T Choose<T>(params ReadOnlySpan<T> choices) => choices[random.NextInt(choices.Length)];

        private JobModel.Release CreateRelease() =>
            new(Choose(1, 3, 7, 7, 30, 30) * Day, Choose(1, 2, 4, 10), Choose(10, Hour, 2 * Day), Choose<long?>(null, null, Hour, 4 * Day));

        private JobDefinition Define(JobModel.Release release)
        {
            releases[$"{release.Period}"] = release;
            return new(
                $"{release.Period}", "UTC", release.MaxAttempts, TimeSpan.FromSeconds(release.Backoff),
                TimeSpan.FromSeconds(4 * release.Backoff), release.Deadline is { } seconds ? TimeSpan.FromSeconds(seconds) : null, null);
        }

        /// <summary>Many waits end at the job's own timer, or just beside it, because that is where the edges are.</summary>
        private void Wait()
        {
            var timer = job.NextReview == Dates.Never ? now : job.NextReview.ToUnixTimeSeconds() + Choose(0, 0, 0, -1, 1);
            var limit = model.IsRunning && random.NextBool(0.5) ? 20 : Choose(20, 2 * Hour, 5 * Day, 60 * Day);
            now = Math.Max(now + 1, limit > 20 && random.NextBool(0.5) ? timer : now + random.NextInt((int)limit));
            model.Elapse(now);
            if (job.NextReview <= ToDate(now)) Step(new JobInput.Tick());
        }

        private void AskForAttempt()
        {
            var (definition, wasDue) = (Define(owner), job.IsDue);
            var isNewRelease = definition != job.Definition;
            Step(new JobInput.Ready(Guid.Empty, "a", ++token, definition, Calendar: null));
            var calendar = JobCalendar.Create(job.GetPosition(), GetSchedule(releases[job.Definition.Cron]), GetSchedule(owner));
            Step(new JobInput.Ready(Guid.Empty, "a", ++token, definition, calendar));

            (long, int, long)? started = job is { IsRunning: true, Current: { } run }
                ? (run.Occurrence.ToUnixTimeSeconds(), run.Attempt!.Number, job.LastCompleted?.ToUnixTimeSeconds() ?? -1)
                : null;
            Require(started == model.Start(owner, now), "another attempt starts than in the model");
            Require(started is null || wasDue || isNewRelease, "the timer would not have called the owner");
            Require(!job.IsDue, "the owner would be called again and again");
        }

        private void EndAttempt()
        {
            var kind = random.NextInt(9);
            if (kind is 0 or 1)
            {
                Step(new JobInput.OwnerLost(HasCrashed: true));
                model.Die(now);
                return;
            }

            // In an outage, the report may follow the loss of the job.
            var outcome = kind < 4 ? AttemptOutcome.Interrupted : kind < 7 ? AttemptOutcome.Failed : AttemptOutcome.Completed;
            var report = new JobInput.Ended(Guid.Empty, new(token, outcome, TimeSpan.Zero, "error"));
            if (random.NextBool(0.3)) Step(new JobInput.OwnerLost(HasCrashed: false));
            for (var copies = Choose(1, 1, 2); copies > 0; copies--) Step(report);

            if (outcome == AttemptOutcome.Interrupted) model.Interrupt();
            else if (outcome == AttemptOutcome.Failed) model.Throw(now);
            else model.Complete();
        }

        private void Interfere()
        {
            switch (random.NextInt(7))
            {
                case 0:
                    Request(new JobAction.Pause());
                    model.Pause();
                    break;
                case 1 or 2 or 3:
                    Request(new JobAction.Resume());
                    model.Resume();
                    break;
                case 4:
                    Request(new JobAction.Run());
                    model.RunNow(now);
                    break;
                case 5 when job.Next > job.Cursor:
                    var occurrence = Choose(job.FirstOpen!.Value, job.Queued ?? job.Next, job.Next);
                    Request(new JobAction.Skip(occurrence));
                    model.Skip(occurrence.ToUnixTimeSeconds(), now);
                    break;
                default:
                    owner = CreateRelease();
                    break;
            }
        }

        private void Request(JobAction action) => Step(new JobInput.Requested(action, "ada"));

        private void Step(JobInput input)
        {
            (job, var effects) = job.Step(input, ToDate(now));
            foreach (var effect in effects)
                if (effect is JobEffect.Recorded(var record)) records.Add(record);
        }

        private void CompareRecords()
        {
            var times = model.Fates.Keys.Where(key => !key.IsManual).Select(key => key.Time).Order().ToList();
            var unmatched = new Dictionary<(long, bool), string>(model.Fates);
            foreach (var record in records)
            {
                var (first, last) = (record.Occurrence.ToUnixTimeSeconds(), record.LastOccurrence.ToUnixTimeSeconds());
                var index = times.BinarySearch(first);
                Require(record.IsManual || (index >= 0 && times.ElementAtOrDefault(index + record.Count - 1) == last), "a record is wrong");
                foreach (var time in record.IsManual ? [first] : times.GetRange(index, record.Count))
                    Require(unmatched.Remove((time, record.IsManual), out var fate) && fate == GetFate(record), "a fate differs");
            }

            Require(unmatched.Count == 0, "an occurrence has no record");
            Require(job.History.SequenceEqual(records.TakeLast(JobState.MaxHistory)), "the history lacks a record");
        }

        private void Require(bool holds, string problem)
        {
            if (!holds) Assert.Fail($"Seed {seed}, at {ToDate(now):u}: {problem}. {job}");
        }
    }
}
