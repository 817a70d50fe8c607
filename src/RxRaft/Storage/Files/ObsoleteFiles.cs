using System.Collections.Concurrent;
using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>Deletes files that only take space. If that fails, it is tried again later.</summary>
/// <param name="reportProblem">Called by <see cref="Retry"/>, once for each file that stays.</param>
internal sealed class ObsoleteFiles(IFileSystem files, Action<string> reportProblem)
{
    private readonly ConcurrentDictionary<string, bool> isReportedByName = new(StringComparer.Ordinal);

    /// <summary>The files that still have to be deleted.</summary>
    public Seq<string> Names => toSeq(isReportedByName.Keys.Order(StringComparer.Ordinal).ToArray());

    /// <summary>Deletes a file now or later, and never waits for it. May be called on any thread.</summary>
    /// <param name="name">Must not be used for a new file, because a later attempt would delete that.</param>
    public void Delete(string name)
    {
        if (TryDelete(name) is not null) isReportedByName.TryAdd(name, false);
    }

    /// <summary>Tries once more to delete each remaining file.</summary>
    public void Retry()
    {
        foreach (var name in Names)
        {
            if (TryDelete(name) is not { } failure)
                isReportedByName.TryRemove(name, out _);
            else if (isReportedByName.TryUpdate(name, newValue: true, comparisonValue: false))
                reportProblem($"{files.GetPath(name)} is obsolete, but cannot be deleted yet ({failure.Message}). It only takes space. "
                    + "Exclude the directory from virus scanners and backup programs, and check its permissions");
        }
    }

    private Exception? TryDelete(string name)
    {
        try
        {
            files.DeleteWithoutWaiting(name);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure;
        }
    }
}
