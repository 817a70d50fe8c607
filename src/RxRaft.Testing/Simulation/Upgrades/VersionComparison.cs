namespace RxRaft.Testing;

/// <summary>Compares what two versions of a state machine have computed. Each comparison describes a difference, or returns null.</summary>
internal static class VersionComparison
{
    public const string Property = "Version Compatibility";
    public const string Remedy = "Every change needs a higher MaxFeatureLevel, and checks in GetFeatureLevel and Apply";

    /// <exception cref="ArgumentException">The names differ, so the new version would be another state machine.</exception>
    public static void RequireSameName(RaftStateMachine oldVersion, RaftStateMachine newVersion)
    {
        if (newVersion.Name != oldVersion.Name)
            throw new ArgumentException($"'{oldVersion.Name}' is now named '{newVersion.Name}': keep its name", nameof(newVersion));
    }

    public static string? CompareExceptions(string? oldType, string? newType) =>
        oldType == newType ? null : $"the old version throws {oldType ?? "nothing"}, the new one {newType ?? "nothing"}";

    public static string? CompareStates<TOld, T>(
        (ISerializer<TOld> Serializer, TOld Value) old, (ISerializer<T> Serializer, T Value) current, Func<T, object?> select) =>
        Compare(old, current, select, "state");

    /// <summary>Skips a result that neither version can store. A node drops it, with or without an upgrade.</summary>
    public static string? CompareResults(
        (ISerializer<RaftResult> Serializer, RaftResult Value) old, (ISerializer<RaftResult> Serializer, RaftResult Value) current) =>
        Compare(old, current, result => result.Value, "result") is { } problem && (CanStore(old) || CanStore(current)) ? problem : null;

    /// <summary>Runs code of a version, and reports its exception as a violation.</summary>
    public static T Require<T>(Func<T> work, string problem)
    {
        try
        {
            return work();
        }
        catch (Exception failure)
        {
            throw CreateViolation(problem, failure);
        }
    }

    public static PropertyViolationException CreateViolation(string problem, Exception? cause = null) =>
        new(Property, cause is null ? problem : $"{problem}. {ApplyReports.Describe(cause)}", cause);

    private static bool CanStore((ISerializer<RaftResult> Serializer, RaftResult Value) result) =>
        Compare(result, result, own => own.Value, "result") is null;

    /// <summary>The types may differ, so the new version reads the old value, as it would from a snapshot.</summary>
    private static string? Compare<TOld, T>(
        (ISerializer<TOld> Serializer, TOld Value) old, (ISerializer<T> Serializer, T Value) current, Func<T, object?> select, string name)
    {
        T converted, restored;
        try
        {
            converted = current.Serializer.Deserialize(old.Serializer.ToBytes(old.Value));
            var bytes = current.Serializer.ToBytes(current.Value);
            old.Serializer.Deserialize(bytes);
            restored = name == "state" ? current.Value : current.Serializer.Deserialize(bytes);     // a result may lose its class
        }
        catch (Exception failure)
        {
            return $"one version cannot read the {name} of the other: {failure.Message}";
        }

        var path = ValueDifference.Find(select(converted), select(restored), name);
        return path is null ? null : $"{path} differs between the versions";
    }
}
