using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>Sums up the seeds of the <see cref="SystemCommand"/>. Not thread-safe.</summary>
internal sealed class SystemReport
{
    private const int SeedsPerProgressLine = 100;

    private readonly Stopwatch watch = Stopwatch.StartNew();
    private readonly List<string> faults = [];
    private readonly List<AlarmKind> alarms = [];
    private readonly List<(string Kind, ulong Seed)> failures = [];
    private TimeSpan virtualTime;
    private ulong seedCount, hash;

    public void Add(ulong seed, SwarmResult result, List<SwarmFailure> firstFailures)
    {
        seedCount++;
        virtualTime += result.Duration;
        hash += Randomness.Combine(seed, (ulong)result.EffectCount, (ulong)result.Duration.Ticks);     // a sum has no order
        faults.AddRange(result.Faults);
        alarms.AddRange(result.Alarms);
        failures.AddRange(firstFailures.Select(failure => ($"{failure.Kind}, {failure.Rule}", seed)));
    }

    /// <summary>Writes a line now and then, because thousands of seeds take hours.</summary>
    public void WriteProgress(TextWriter output, ulong total)
    {
        if (seedCount % SeedsPerProgressLine == 0 && seedCount < total)
            output.WriteLine($"{seedCount} of {total} done after {(int)watch.Elapsed.TotalSeconds} s");
    }

    public void Write(TextWriter output)
    {
        WriteTable("Faults", faults.CountBy(name => name).Select(fault => (fault.Key, fault.Value)));
        WriteTable("Alarms", KnownAlarms.All.Select(kind => ($"{kind}", alarms.Count(raised => raised == kind))));
        WriteTable("Failures by kind", failures.GroupBy(failure => failure.Kind, failure => failure.Seed)
            .Select(seeds => ($"{seeds.Key} (first seeds: {string.Join(", ", seeds.Order().Take(3))})", seeds.Count())));

        output.WriteLine($"{virtualTime.TotalHours:0.0} h of virtual time in {(int)watch.Elapsed.TotalSeconds} s, hash {hash:x16}");
        output.WriteLine($"{seedCount} seeds, {failures.DistinctBy(failure => failure.Seed).Count()} failed");

        void WriteTable(string title, IEnumerable<(string Name, int Count)> rows)
        {
            output.WriteLine(title);
            foreach (var (name, count) in rows.OrderBy(row => row.Name, StringComparer.Ordinal)) output.WriteLine($"{count,7}  {name}");
            output.WriteLine();
        }
    }
}
