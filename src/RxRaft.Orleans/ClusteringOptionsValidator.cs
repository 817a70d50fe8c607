using Microsoft.Extensions.Options;

namespace RxRaft.Orleans;

/// <summary>Checks what Orleans needs beyond the options of any group.</summary>
/// <param name="siloName">Null in a client.</param>
/// <param name="orleans">The version of Orleans that is loaded.</param>
internal sealed class ClusteringOptionsValidator(string? siloName, Version orleans) : IValidateOptions<RxRaftClusteringOptions>
{
    public ValidateOptionsResult Validate(string? name, RxRaftClusteringOptions options) =>
        FindProblems(options).Select(problem => $"RxRaft for {OrleansGroup.Key}: {problem}").ToList() is { Count: > 0 } problems
            ? ValidateOptionsResult.Fail(problems)
            : ValidateOptionsResult.Success;

    private IEnumerable<string> FindProblems(RxRaftClusteringOptions options)
    {
        if (orleans is not { Major: 10, Minor: >= 4 })
            yield return $"Orleans {orleans.ToString(3)} is not supported: use 10.4 or a later 10.x for all Microsoft.Orleans packages";
        if (options.Name != siloName)
            yield return $"Name is '{options.Name}', but the name of the silo counts: remove it, and set SiloOptions.SiloName";
        if (options.RequestTimeout == TimeSpan.Zero)
            yield return "RequestTimeout is 0, so one call could stop the heartbeat of a silo for good: set a limit, such as 00:00:10";
        if (options.StartTimeout <= TimeSpan.Zero || options.StartTimeout > TimeSpan.FromDays(1))
            yield return $"StartTimeout is {options.StartTimeout}: set it above 0 and to at most a day";
        var maxStateBytes = options.Settings.Limits.MaxCommandBytes / 2;
        if (options.MaxGrainStateBytes < 1 || options.MaxGrainStateBytes > maxStateBytes)
            yield return $"MaxGrainStateBytes is {options.MaxGrainStateBytes}: set it from 1 to {maxStateBytes}, "
                + "which is half of Limits:MaxCommandBytes";
    }
}
