using System.Collections.Concurrent;
using System.Globalization;
using System.Linq;
using System.Text;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Runs detectors for planted defects and prints the results.</summary>
/// <param name="options">Selects the defects and the detectors.</param>
/// <param name="repository">The root of the sources.</param>
/// <param name="results">The results so far. New results are added.</param>
internal sealed class DefectTable(DefectsOptions options, string repository, ResultFile results)
{
    /// <returns>An <see cref="ExitCode"/>: success if every defect is detected.</returns>
    /// <exception cref="FormatException">A detector fails without a defect, or a defect does not match the sources.</exception>
    public int Run()
    {
        var pending  = options.Defects.Filter(defect => !FindPendingDetectors(defect).IsEmpty).Strict();
        var unproven = options.Detectors.Filter(detector => results.Find(None, detector).IsNone).Strict();
        if (!pending.IsEmpty || !unproven.IsEmpty)
        {
            using var sources = SourceCopy.Create(repository, pending, options.Detectors);
            var workspaces = toSeq(Enumerable.Range(1, options.Jobs)).Map(job => new Workspace(sources, options.Detectors, job)).Strict();
            Distribute(unproven, workspaces, RequireSuccess);
            Distribute(pending, workspaces, RunDetectors);
        }

        var undetected = options.Defects.Filter(defect => !IsDetected(defect)).Strict();
        Console.WriteLine();
        Console.WriteLine(FormattableString.Invariant(
            $"{options.Defects.Count - undetected.Count} of {options.Defects.Count} defects are detected"));
        undetected.Iter(defect => Console.WriteLine($"not detected: {defect}"));
        return undetected.IsEmpty ? ExitCode.Success : ExitCode.Failure;
    }

    /// <summary>Handles the items in their order, in each workspace one at a time. After an exception no further item is begun.</summary>
    private static void Distribute<T>(Seq<T> items, Seq<Workspace> workspaces, Action<T, Workspace> handle)
    {
        var queue = new ConcurrentQueue<T>(items);
        var jobs = workspaces.Map(workspace => Task.Factory.StartNew(() => Work(workspace), TaskCreationOptions.LongRunning));
        Task.WhenAll(jobs).GetAwaiter().GetResult();

        void Work(Workspace workspace)
        {
            try
            {
                while (queue.TryDequeue(out var item)) handle(item, workspace);
            }
            finally
            {
                queue.Clear();
            }
        }
    }

    private void RequireSuccess(Detector detector, Workspace workspace)
    {
        var result = detector.Run(workspace, None);
        if (result.Finding.Case is string failure) throw new FormatException($"{detector.Name} fails without a defect: {failure}");
        results.Add(None, detector, result);
    }

    private void RunDetectors(Defect defect, Workspace workspace)
    {
        workspace.Plant(defect);
        var report = new StringBuilder($"{defect}");            // printed at once, because the jobs share the output
        while (FindPendingDetectors(defect).HeadOrNone().Case is Detector detector)
        {
            var result = results.Add(defect, detector, detector.Run(workspace, defect));
            report.AppendLine().Append(CultureInfo.InvariantCulture,
                $"    {detector.Name,-10} {result.ProcessorTime.TotalSeconds,5:F1} s  {result.Finding.IfNone("-")}");
        }

        Console.WriteLine(report);
    }

    /// <summary>Returns the detectors that are still to run, those for the defect's part of the sources first.</summary>
    private Seq<Detector> FindPendingDetectors(Defect defect) =>
        !options.RunAllDetectors && IsDetected(defect)
            ? []
            : toSeq(options.Detectors.OrderBy(detector => detector.GetRank(defect)))
                .Filter(detector => results.Find(defect, detector).IsNone).Strict();

    private bool IsDetected(Defect defect) =>
        options.Detectors.Exists(detector => results.Find(defect, detector).Exists(result => result.Finding.IsSome));
}
