namespace RxRaft.Testing;

/// <summary>Creates the failures of an <see cref="UpgradeTest"/>.</summary>
internal static class Violations
{
    public const string Property = "Version Compatibility";

    public static PropertyViolationException Create(string problem, Exception? cause = null) =>
        new(Property, cause is null ? problem : $"{problem}. {Describe(cause)}", cause);

    /// <summary>Unlike a log, a test shows every message.</summary>
    public static string Describe(Exception failure) => $"{failure.GetType().Name}: {CommandText.ToOneLine(failure.Message ?? "")}";

    /// <summary>Runs code of the application, and reports its exception as a violation.</summary>
    public static T Require<T>(Func<T> work, string problem)
    {
        try
        {
            return work();
        }
        catch (Exception failure) when (failure is not PropertyViolationException)
        {
            throw Create(problem, failure);
        }
    }
}
