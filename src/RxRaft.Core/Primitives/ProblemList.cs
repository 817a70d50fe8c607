namespace RxRaft.Protocol;

/// <summary>Collects the problems of settings.</summary>
/// <remarks>A loop, because every node runs it at its start, and each query over a <c>Seq</c> of tuples compiles 30 methods.</remarks>
internal static class ProblemList
{
    /// <summary>Returns the texts of the checks that have failed.</summary>
    public static Seq<string> Of(params (bool IsInvalid, string Text)[] checks)
    {
        var problems = Seq<string>();
        foreach (var (isInvalid, text) in checks)
            if (isInvalid) problems = problems.Add(text);
        return problems;
    }
}
